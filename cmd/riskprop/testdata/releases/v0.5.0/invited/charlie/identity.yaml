version: 1
name: charlie
role: member
seed: 84a7e76dced3449ff1cbabc46077d4475b6d9331cb8296aec3a3e8bd0b527d8d
