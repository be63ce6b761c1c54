# A pod for a bank's investigators and one for its data engineers, beside the CronJob of monthly.yaml.
# Each mounts only what its users need, and has a Role that admits them to no other pod and to no
# Secret. docs/services.md says how to build the image and bind the roles.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: riskprop-investigators
spec:
  serviceName: riskprop-investigators
  selector: {matchLabels: {app: riskprop-investigators}}
  template:
    metadata:
      labels: {app: riskprop-investigators, volume: riskprop-monthly}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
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
      initContainers:
        - name: layout # Kubernetes would make a folder in place of a missing labels.csv
          image: riskprop:0.10.0-shell
          command: [sh, -ec, "umask 077; mkdir -p data scores; test -e labels.csv || echo id,label,date >labels.csv"]
          workingDir: /volume
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: state, mountPath: /volume}]
      containers:
        - name: shell
          image: riskprop:0.10.0-shell
          command: [sleep, infinity]
          workingDir: /var/lib/riskprop
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: state, subPath: data, mountPath: /var/lib/riskprop/data, readOnly: true}
            - {name: state, subPath: scores, mountPath: /var/lib/riskprop/scores, readOnly: true}
            - {name: state, subPath: labels.csv, mountPath: /var/lib/riskprop/labels.csv}
            - {name: files, subPath: config.yaml, mountPath: /var/lib/riskprop/config.yaml}
            - {name: files, subPath: accepted-invitation.txt, mountPath: /var/lib/riskprop/accepted-invitation.txt}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: files
          secret:
            secretName: riskprop-monthly
            items: # neither the identity nor its passphrase
              - {key: config.yaml, path: config.yaml}
              - {key: accepted-invitation.txt, path: accepted-invitation.txt}
        - name: state
          persistentVolumeClaim: {claimName: riskprop-monthly}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: riskprop-investigators
rules:
  - {apiGroups: [""], resources: [pods], resourceNames: [riskprop-investigators-0], verbs: [get]}
  - {apiGroups: [""], resources: [pods/exec], resourceNames: [riskprop-investigators-0], verbs: [get, create]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: riskprop-engineers
spec:
  serviceName: riskprop-engineers
  selector: {matchLabels: {app: riskprop-engineers}}
  template:
    metadata:
      labels: {app: riskprop-engineers, volume: riskprop-monthly}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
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
        - name: shell
          image: riskprop:0.10.0-shell
          command: [sleep, infinity]
          workingDir: /exports
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: state, subPath: exports, mountPath: /exports}
      volumes:
        - name: state
          persistentVolumeClaim: {claimName: riskprop-monthly}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: riskprop-engineers
rules:
  - {apiGroups: [""], resources: [pods], resourceNames: [riskprop-engineers-0], verbs: [get]}
  - {apiGroups: [""], resources: [pods/exec], resourceNames: [riskprop-engineers-0], verbs: [get, create]}
