version: 1
name: charlie
role: member
seed: eef5a06d6688d279447abe41aec3316ea58077889fe11304551651abe53208bd
