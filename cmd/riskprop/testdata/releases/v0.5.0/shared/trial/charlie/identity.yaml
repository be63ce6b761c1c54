version: 1
name: charlie
role: member
seed: 8a5bb2c963d307de182ed2e081834b90a432b3d0c4e8a9aa5ed2ed94ee6f6ee6
