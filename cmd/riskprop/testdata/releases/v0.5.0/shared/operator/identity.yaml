version: 1
name: operator
role: operator
seed: a4588dcfc3a847144638176542a6bf6c45faeb6a036d1aae7f2465c45cb26c09
