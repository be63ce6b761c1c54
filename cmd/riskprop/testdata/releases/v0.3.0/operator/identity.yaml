version: 1
name: operator
role: operator
seed: 42909ee8b721022c243592c73dfa36aa82c01bf9d982b0ce30984d77eef2877d
