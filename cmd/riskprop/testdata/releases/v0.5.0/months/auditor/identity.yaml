version: 1
name: auditor
role: auditor
seed: 9f3ea0f1e9531a9e44aa8eb165bedc5cd407ce617923159d7995be77efc85cb2
