# A month of four banks in a shared account on $SERVER. Bank d is absent. See TestOldServerMonth.
set -eux
cat >template.yaml <<END
version: 4
kind: propagate
session: run-MONTH
covers: MONTH
key_bits: 256
method: neighbourhood
start_by: 10d after MONTH
grace: 5s
END
for bank in a b c d; do riskprop init $bank; done
riskprop init op --role operator
fingerprint=$(riskprop invite -q -c op --shared-account --server "$SERVER" --session template.yaml \
	--from 2025-01 --log RISK-MONTH ./*/*.pub.yaml)
for bank in a b c d; do riskprop join -q op/invitation.txt --fingerprint "$fingerprint" -c $bank; done
riskprop log create -c op --quota 0.02

pids=()
for bank in a b c; do
	mkdir -p $bank/exports/2025-01
	printf '%s\n' date,payer,from,payee,to,amount 2025-01-15,{'a1,a,b1,b','b1,b,c1,c','c1,c,a1,a'},50 |
		grep -e ^date -e ${bank}1 >$bank/exports/2025-01/payments.csv
	printf '%s\n' account,score ${bank}1,0.5 >$bank/exports/2025-01/customers.csv
	cat >$bank/mapping.yaml <<-END
		version: 1
		transactions: {source: payer, source_bank: from, destination: payee, destination_bank: to, amount: amount, time: date}
		accounts: {id: account, score: score}
		time: {layout: YYYY-MM-DD, period: month}
	END
	riskprop monthly -c $bank --month 2025-01 &
	pids+=($!)
done
for pid in "${pids[@]}"; do wait "$pid"; done

riskprop status -c op --month 2025-01 --json | grep '"phase":"done"'
riskprop audit -c a --month 2025-01 --as a --json | grep '"holds":true'
riskprop log create -c op --json | grep '"finished":true'
riskprop doctor -c op
for bank in a b c; do riskprop forget -c $bank --before 2025-02 --yes; done
riskprop forget -c op --before 2025-02 --yes --json | grep '"awaited":\["d"\]'
for party in a b c d op; do riskprop log retire RISK-2025-01 -c $party; done
