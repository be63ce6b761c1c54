version: 1
name: auditor
role: auditor
seed: c331b175e7bf18907b82994509c8998c7db72f77d349e62cb4ecfd45e2f0a205
