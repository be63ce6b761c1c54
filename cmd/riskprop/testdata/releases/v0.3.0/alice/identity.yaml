version: 1
name: alice
role: member
seed: 8444ebd54949e6f50fc4cd00f27f95ddbbded5e076ff6ad602773cb61d0b188a
