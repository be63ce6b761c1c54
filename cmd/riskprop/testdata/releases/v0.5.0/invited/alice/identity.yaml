version: 1
name: alice
role: member
seed: d945aecc04fa382ceaeeb2ae556d1d2378b853eca3e1e83b3cd3bcd9305d6000
