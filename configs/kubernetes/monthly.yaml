# A bank's month, from the export to the report: riskprop monthly, called every day. Its files are
# one Secret, from the folder of riskprop init and join:
#
#     kubectl create secret generic riskprop-monthly --from-file=config.yaml \
#       --from-file=identity.yaml --from-file=accepted-invitation.txt --from-file=mapping.yaml
#
# For an encrypted identity, add --from-file=passphrase, and this line to config.yaml:
#
#     passphrase_file: /etc/riskprop/passphrase
#
# After a join or any other change to these files, replace the Secret, and delete the Job if one is
# running: its pod keeps the old files.
# An alarm: read it in the log of the failed pod. If the export is right, accept it with this Job,
# given the month and the code that you have read. Its retries then accept no other alarms:
#
#     kubectl create job riskprop-accept --from=cronjob/riskprop-monthly --dry-run=client -o json |
#       sed 's/"--json-logs"/&, "--month=MONTH", "--accept", "CODE"/' | kubectl create -f -
#
# The log names no accounts. To see details, or to run doctor or forget, use shell.patch.
#
# There is no metrics_folder here, so the alerts use kube-state-metrics, and none tells of a missing
# export.
#
# The sizes suit a bank with 100,000 accounts. For a larger one, take the processors and the memory
# from riskprop bench --estimate, and with a memory limit set GOMEMLIMIT to nine tenths of it. The
# volume holds the exports, the data and the results of every month that is kept: the data and
# results of 180 million rows, a fifth of a large country, are about 9 GB. Add the free space for
# prefetching that riskprop check prints: 0.8 GB for 100,000 accounts, and 30 GB for that large bank.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: riskprop-monthly
spec:
  schedule: "0 4 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid # a call can wait for days
  jobTemplate:
    spec:
      backoffLimit: 250 # about two days of attempts; then the next Job takes over
      ttlSecondsAfterFinished: 86400 # a failed Job keeps its alert firing until it is deleted
      # 3 is a month without a result, 2 a wrong command line. After 1, a crash or a reboot a new
      # pod resumes.
      podFailurePolicy:
        rules:
          - action: FailJob
            onExitCodes: {operator: In, values: [2, 3]}
      template:
        metadata:
          labels: {app: riskprop-monthly, volume: riskprop-monthly}
        spec:
          restartPolicy: Never
          shareProcessNamespace: true # as process 1, a crash would exit with 2
          automountServiceAccountToken: false
          affinity: # all pods that mount the volume must be on one node
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector: {matchLabels: {volume: riskprop-monthly}}
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: monthly
              image: riskprop:0.10.0
              args: [monthly, --config, /var/lib/riskprop/config.yaml, --json-logs, --metrics, "0.0.0.0:9101"]
              env: [{name: GOTRACEBACK, value: crash}]
              ports: [{name: metrics, containerPort: 9101}]
              startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, failureThreshold: 60}
              livenessProbe: {httpGet: {path: /livez, port: metrics}, timeoutSeconds: 10, failureThreshold: 12}
              resources: {requests: {cpu: "1", memory: 1Gi}}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts:
                - {name: state, mountPath: /var/lib/riskprop}
                # The paths in config.yaml start from its folder, so these files lie on the volume.
                - {name: files, subPath: config.yaml, mountPath: /var/lib/riskprop/config.yaml, readOnly: true}
                - {name: files, subPath: identity.yaml, mountPath: /var/lib/riskprop/identity.yaml, readOnly: true}
                - {name: files, subPath: accepted-invitation.txt, mountPath: /var/lib/riskprop/accepted-invitation.txt, readOnly: true}
                - {name: files, subPath: mapping.yaml, mountPath: /var/lib/riskprop/mapping.yaml, readOnly: true}
                - {name: files, mountPath: /etc/riskprop, readOnly: true} # for the passphrase
          volumes:
            - name: files
              secret: {secretName: riskprop-monthly, defaultMode: 0440}
            - name: state
              persistentVolumeClaim: {claimName: riskprop-monthly}
---
# It needs labels.csv, and each month's export in a folder such as exports/2026-11. The pods of
# access.yaml make an empty labels.csv, and let people deliver exports and fetch reports.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: riskprop-monthly
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 10Gi}}
