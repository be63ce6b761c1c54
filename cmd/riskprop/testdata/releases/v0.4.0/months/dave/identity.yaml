version: 1
name: dave
role: member
seed: ce57cee6d6a05ef4c921ed647e59b5cb63814686a13ffd07e2660768cf03377e
