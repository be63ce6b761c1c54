#!/usr/bin/env bash
# Runs a consortium of three banks on this machine, each as a process of its own, in a new folder: run.sh FOLDER
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
riskprop=${RISKPROP:-riskprop}
data=$(cd "${DATA:-$here/../exampledata}" && pwd)
mkdir "$1"
cd "$1"
cp "$here"/*.yaml .
cp -r "$data" data
rm -f data/*.go # or the copy would be a package of the repository that holds this folder

for bank in alice bob charlie; do "$riskprop" init "$bank" --dir "$bank" >/dev/null; done
for role in operator auditor; do "$riskprop" init "$role" --dir "$role" --role "$role" >/dev/null; done
"$riskprop" consortium ./*/*.pub.yaml >consortium.yaml
sed -i.bak "s/DEADLINE/10d after $(date -u +%Y-%m)/" ./*.yaml

"$riskprop" server-config --consortium consortium.yaml --out nats --dev-ca ${SERVER_FLAGS:-}
"$riskprop" server --config nats/nats-1.conf &
trap 'kill $(jobs -p); wait' EXIT
"$riskprop" log create --config operator.yaml --quota 0.25
"$riskprop" doctor --config alice.yaml
parties=()
for bank in alice bob charlie; do "$riskprop" party --config "$bank.yaml" --session run-2026-q4.yaml & parties+=($!); done
for party in "${parties[@]}"; do wait "$party"; done
"$riskprop" status --config auditor.yaml --session run-2026-q4.yaml
"$riskprop" audit export --config auditor.yaml --session run-2026-q4 --file run-2026-q4.rplog
"$riskprop" audit --file run-2026-q4.rplog --consortium consortium.yaml
