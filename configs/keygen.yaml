# A key generation. All members use this very file; what it says is signed by all in the first round.
version: 2
kind: keygen
session: keys-2026
deadline: DEADLINE                   # such as 2026-12-31T18:00:00Z, or "10d after 2026-12": who waits then ends the session
key_bits: 2048
