version: 1
name: alice
role: member
seed: ea12bf85e6bae40a55d83baad9551baf1c771d433812d83ffd4d99a1acd26e2f
