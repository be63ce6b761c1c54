set -e
riskprop invite --quiet -c operator "$@" >fingerprint
for bank in alice bob; do
	riskprop join operator/invitation.txt --fingerprint "$(cat fingerprint)" -c $bank
done
