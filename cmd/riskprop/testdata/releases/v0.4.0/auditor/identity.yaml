version: 1
name: auditor
role: auditor
seed: eadefa638bfb8c7f47179f1eb9578e4720ba22a068a0b0170bee47e6bd332540
