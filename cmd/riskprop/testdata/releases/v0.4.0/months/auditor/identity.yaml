version: 1
name: auditor
role: auditor
seed: a7b80b6ae7028fb7bfb7556849f54c1ea570319759906b31fc78da15f7c8157b
