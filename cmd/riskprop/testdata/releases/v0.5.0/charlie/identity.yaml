version: 1
name: charlie
role: member
seed: 07970a34e271de3b68278f7e305a98b2d2f83026ba558631113d872f7f994f87
