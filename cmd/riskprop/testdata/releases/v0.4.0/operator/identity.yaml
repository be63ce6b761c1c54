version: 1
name: operator
role: operator
seed: ff21bbb428713bce525299c734701afb87442e786c55ea85c99ba8ba850e16a3
