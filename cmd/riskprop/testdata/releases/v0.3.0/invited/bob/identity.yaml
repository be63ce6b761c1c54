version: 1
name: bob
role: member
seed: 4486905f5cf902d7bab4440f725cdedeb76cebe17cb9fb2e871a23db8862fe88
