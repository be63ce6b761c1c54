version: 1
name: bob
role: member
seed: 57ad9cefce3a3e9ffa7fc44a083a5c2d9cbc62b831be0b1d5c75dad1b6a2c0fb
