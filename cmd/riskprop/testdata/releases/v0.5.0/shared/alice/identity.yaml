version: 1
name: alice
role: member
seed: 2a8682c2bb38fbb4445cc9ba1e236a5328d43e6818937740c491b9f9c0a2c3dd
