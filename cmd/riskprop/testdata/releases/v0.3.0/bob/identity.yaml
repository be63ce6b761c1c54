version: 1
name: bob
role: member
seed: a07ca242dbe1ac1cd447e827240a05135ef1603bb2d9a03c9df5b8f196f7e7a2
