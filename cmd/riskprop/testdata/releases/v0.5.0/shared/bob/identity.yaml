version: 1
name: bob
role: member
seed: aae8800e00ceafbe591f8a1e6815909ae5eb20321a3f14cf47c68208a108a3f4
