# A monthly propagation for a consortium in which a member still runs release 0.2.0; used like monthly.yaml.
# It takes the key of keygen.yaml. A key can serve many sessions, but only one for each keeps them apart: see party/SECURITY.md.
version: 2
kind: propagate
session: run-MONTH
key_session: keys-2026
deadline: 20d after MONTH
periods: 1
iterations: 3
delta: 0.8
noise: 0.05                          # blurs the scores that leave a bank, but drowns those that are only 0 or 1
covers: MONTH
max_unmatched: 0.2
