# The party of a bank in the session of last month, on the fifth day of each month. Its files are one Secret:
#
#     kubectl create secret generic riskprop-party --from-file=party.yaml --from-file=identity.yaml --from-file=passphrase \
#       --from-file=consortium.yaml --from-file=ca.pem --from-file=monthly.yaml
#
# party.yaml is that of the folder systemd, without metrics_folder: the alert on a killed party uses kube-state-metrics.
#
# While the month's data are missing, the Job's pods fail and are retried, for about a week. If the
# data arrive later than that, start another Job before the deadline:
#
#     kubectl create job riskprop-party-late --from=cronjob/riskprop-party
#
# To run a command such as doctor on the volume, use shell.patch with --from=cronjob/riskprop-party,
# and give the command --config /etc/riskprop/party.yaml.
#
# The sizes suit a bank with 100,000 accounts. For a larger one, take the processors and the memory from riskprop bench
# --estimate, and with a memory limit set GOMEMLIMIT to nine tenths of it. The volume holds the data and the results of
# every month that is kept: 180 million rows, a fifth of a large country, are about 9 GB. Add the free space for
# prefetching that riskprop check prints: 0.8 GB for 100,000 accounts, and 30 GB for that large bank.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: riskprop-party
spec:
  schedule: "0 4 5 * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1000
      podFailurePolicy: # 3 is the end of a session, 2 a wrong command line; after 1, a crash or a reboot a new pod resumes
        rules:
          - action: FailJob
            onExitCodes: {operator: In, values: [2, 3]}
      template:
        metadata:
          labels: {app: riskprop-party}
        spec:
          restartPolicy: Never
          shareProcessNamespace: true # process 1 cannot die of its own SIGABRT, so a crash would exit with 2
          automountServiceAccountToken: false
          securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: party
              image: riskprop:0.9.0
              args: [party, --config, /etc/riskprop/party.yaml, --session, /etc/riskprop/monthly.yaml@last, --json-logs, --metrics, "0.0.0.0:9101"]
              env: [{name: GOTRACEBACK, value: crash}]
              ports: [{name: metrics, containerPort: 9101}]
              startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, failureThreshold: 60} # answers before the data are read
              livenessProbe: {httpGet: {path: /livez, port: metrics}, timeoutSeconds: 10, failureThreshold: 12}
              readinessProbe: {httpGet: {path: /readyz, port: metrics}}
              resources: {requests: {cpu: "1", memory: 1Gi}}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts:
                - {name: files, mountPath: /etc/riskprop, readOnly: true}
                - {name: state, mountPath: /var/lib/riskprop}
          volumes:
            - name: files
              secret: {secretName: riskprop-party, defaultMode: 0440}
            - name: state
              persistentVolumeClaim: {claimName: riskprop-party}
---
# The bank's own jobs put each month's accounts.csv and transactions.csv into a folder such as data/2026-11/alice.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: riskprop-party
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 5Gi}}
