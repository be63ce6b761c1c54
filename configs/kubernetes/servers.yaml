# The three servers with the log, nats-1 to nats-3, for the operator. Their files are one Secret:
#
#     riskprop server-config --consortium consortium.yaml --out nats --servers 3 --host nats-1.example.com,nats-2.example.com,nats-3.example.com \
#       --home /etc/riskprop --tls-cert /tls/tls.crt --tls-key /tls/tls.key --max-store 270GB
#     sed -i 's|/etc/riskprop/store-|/store/|; s|http: "127.0.0.1|http: "0.0.0.0|' nats/*.conf
#     kubectl create secret generic riskprop-servers --from-file=nats
#
# The names are those that the banks use, and the servers among one another. Point each at the load balancer of the same
# name below, and restrict port 6222 to the servers. The certificate is the Secret riskprop-tls.
#
# The sizes suit three banks with two open logs and a quota of 40 GB, as at the turn of a year, or with monthly logs, a quota
# of 4 GB and two years kept. For each further bank, add 90GB to --max-store and 100Gi to the volume. Every open log reserves
# all its quotas, and a finished one what it holds: see "Sizing" in docs/performance.md.
#
# After a certificate was renewed, or accounts.conf has changed in the Secret, one server after the other reads it anew:
#
#     kubectl rollout restart statefulset/nats
apiVersion: v1
kind: Service
metadata:
  name: nats
spec:
  clusterIP: None
  publishNotReadyAddresses: true # they find one another before they are ready
  selector: {app: riskprop-server}
  ports:
    - {name: parties, port: 4222}
    - {name: routes, port: 6222}
---
apiVersion: v1
kind: Service
metadata:
  name: nats-1
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true # routes pass through here, and a server without routes is never ready
  selector: {statefulset.kubernetes.io/pod-name: nats-1}
  ports: [{name: parties, port: 4222}, {name: routes, port: 6222}]
---
apiVersion: v1
kind: Service
metadata:
  name: nats-2
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: nats-2}
  ports: [{name: parties, port: 4222}, {name: routes, port: 6222}]
---
apiVersion: v1
kind: Service
metadata:
  name: nats-3
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: nats-3}
  ports: [{name: parties, port: 4222}, {name: routes, port: 6222}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: nats
spec:
  replicas: 3
  ordinals: {start: 1}
  serviceName: nats
  podManagementPolicy: Parallel # a server alone has no log, so it must not wait for the others
  selector:
    matchLabels: {app: riskprop-server}
  template:
    metadata:
      labels: {app: riskprop-server}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 120
      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app: riskprop-server}}
      containers:
        - name: server
          image: riskprop:0.10.0
          args: [server, --config, /etc/riskprop/$(NAME).conf]
          env:
            - name: NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          ports:
            - {name: parties, containerPort: 4222}
            - {name: routes, containerPort: 6222}
            - {name: monitor, containerPort: 8222}
          readinessProbe: {httpGet: {path: /healthz, port: monitor}} # it has the whole log: a rollout waits for that
          resources: {requests: {cpu: "1", memory: 1Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: files, mountPath: /etc/riskprop, readOnly: true}
            - {name: tls, mountPath: /tls, readOnly: true}
            - {name: store, mountPath: /store}
      volumes:
        - name: files
          secret: {secretName: riskprop-servers, defaultMode: 0440}
        - name: tls
          secret: {secretName: riskprop-tls, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: store
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 300Gi}}
---
# At most one server is away while the nodes of the cluster are renewed.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: nats
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: riskprop-server}
