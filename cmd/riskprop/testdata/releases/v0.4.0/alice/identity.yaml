version: 1
name: alice
role: member
seed: 6a8c7edb3b40403d3f769374fd978213737a4f425b5609a11acf2a8d5b084722
