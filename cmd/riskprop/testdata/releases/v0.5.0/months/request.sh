set -e
test -e reference || grep -oE '[A-Z]{5}-[A-Z]{5}' bob/scores/run-2025-03/cases.csv | head -n 1 >reference
riskprop request --config bob/config.yaml --month 2025-03 --case "$(cat reference)" --all --out "$1"
