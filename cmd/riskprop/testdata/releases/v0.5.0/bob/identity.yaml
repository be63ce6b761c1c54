version: 1
name: bob
role: member
seed: f67a87c535b19832b76d2b08da1f7170ea80beaa58bf24abc9e816d6b3b6ffb1
