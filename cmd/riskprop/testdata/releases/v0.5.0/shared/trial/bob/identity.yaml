version: 1
name: bob
role: member
seed: 5e685ba93c6f8bc479bea16668fa81f8d3fc7321898751d03f6b0d8c10b85304
