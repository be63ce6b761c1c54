version: 1
name: charlie
role: member
seed: b140abf18f2ff917770a83959e9be4ede1db9eb6abb4153a89068ac83408a441
