version: 1
name: alice
role: member
seed: a2726c1f695bebf7b5c57baf3eed2a8dd83456b2541a0185ac55fbd67a82422c
