version: 1
name: bob
role: member
seed: b220b8b46a7de0dc12706f2c21af0d3f5fe274113e0cb59859658222ac414cc4
