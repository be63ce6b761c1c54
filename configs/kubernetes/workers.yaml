# The workers of a bank's party and their server, in the bank's own cluster. Their files are two Secrets:
#
#     riskprop worker-config --out workers --host riskprop-workers --home /etc/riskprop
#     cd workers
#     kubectl create secret generic riskprop-workers-server --from-file=workers.conf --from-file=server.pem \
#       --from-file=server-key.pem --from-file=ca.pem
#     kubectl create secret generic riskprop-worker --from-file=ca.pem --from-file=worker.nk
#
# Add --from-file=party.nk and --from-file=workers-ca.pem=ca.pem to the bank's Secret, and to its config.yaml:
#
#     workers: {servers: ["tls://riskprop-workers:4333"], ca: /etc/riskprop/workers-ca.pem, credentials: /etc/riskprop/party.nk}
#
# Scale the workers at any time, also during a run and to 0 between runs. They see weights and scores.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: riskprop-worker
spec:
  replicas: 4
  selector:
    matchLabels: {app: riskprop-worker}
  template:
    metadata:
      labels: {app: riskprop-worker}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: worker
          image: riskprop:0.10.0
          args: [worker, --server, "tls://riskprop-workers:4333", --ca, /etc/riskprop/ca.pem, --credentials, /etc/riskprop/worker.nk, --json-logs]
          env: [{name: GOTRACEBACK, value: crash}]
          resources: {requests: {cpu: "4", memory: 1Gi}, limits: {cpu: "4"}} # all get equal shares of the jobs
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: files, mountPath: /etc/riskprop, readOnly: true}]
      volumes:
        - name: files
          secret: {secretName: riskprop-worker, defaultMode: 0440}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: riskprop-workers-server
spec:
  replicas: 1
  strategy: {type: Recreate} # two servers would part the party from some of its workers
  selector:
    matchLabels: {app: riskprop-workers-server}
  template:
    metadata:
      labels: {app: riskprop-workers-server}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: server
          image: riskprop:0.10.0
          args: [server, --config, /etc/riskprop/workers.conf, --json-logs]
          env: [{name: GOTRACEBACK, value: crash}]
          ports: [{name: jobs, containerPort: 4333}]
          resources: {requests: {cpu: "1", memory: 1Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: files, mountPath: /etc/riskprop, readOnly: true}]
      volumes:
        - name: files
          secret: {secretName: riskprop-workers-server, defaultMode: 0440}
---
apiVersion: v1
kind: Service
metadata:
  name: riskprop-workers
spec:
  selector: {app: riskprop-workers-server}
  ports: [{name: jobs, port: 4333}]
