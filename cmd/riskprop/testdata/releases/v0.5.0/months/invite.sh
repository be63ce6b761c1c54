set -e
riskprop invite --quiet --config operator/config.yaml "$@" >fingerprint
for party in alice bob charlie dave auditor; do
	riskprop join operator/invitation.txt --fingerprint "$(cat fingerprint)" --config $party/config.yaml
done
