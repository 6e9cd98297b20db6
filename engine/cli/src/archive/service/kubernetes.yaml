# Three members in Kubernetes. Set the image and the sizes; docs/kubernetes.md has the steps.
apiVersion: v1
kind: Service
metadata:
  name: cairn
spec:
  clusterIP: None
  # A member is ready only once it has a leader, so the members must find each other before that.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: cairn
  ports:
    - {name: clients, port: 24000, protocol: UDP}
    - {name: control, port: 24001, protocol: UDP}
    - {name: log, port: 24002, protocol: UDP}
    - {name: snapshots, port: 24003, protocol: UDP}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cairn
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: cairn
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cairn
spec:
  serviceName: cairn
  # Change the number here, not with kubectl scale, which the next kubectl apply would undo.
  replicas: 3
  # No member becomes ready alone, so starting them in order would wait for ever.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: cairn
  template:
    metadata:
      labels:
        app.kubernetes.io/name: cairn
    spec:
      # Longer than snapshot.close.timeout (55 s) and the ten seconds that a shutdown may take beyond it.
      terminationGracePeriodSeconds: 70
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: cairn
      containers:
        - name: cairn
          image: cairn:0.8.0
          command:
            - bash
            - -euc
            - |
              id=${POD_NAME##*-}
              # The first three members create the cluster. Later ones are added to it, and list those before them.
              members=
              for ((n = 0; n < 3 || n <= id; n++)); do
                members+=${members:+,}$n=cairn-$n.cairn.$POD_NAMESPACE.svc:24000
              done
              # An empty volume cannot tell that a cluster exists, so the permission to create one expires.
              bootstrap=
              now=`date +%s`
              if ((id < 3 && now < ${BOOTSTRAP_UNTIL:-0})); then bootstrap=--bootstrap; fi
              exec /opt/cairn/engine/bin/cairn node --id "$id" --members "$members" $bootstrap --bind 0.0.0.0 \
                --data-dir /var/lib/cairn/data --secret-file /run/cairn/secret --set prometheus.port=9464 --set prometheus.bind=0.0.0.0
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: BOOTSTRAP_UNTIL
              valueFrom: {configMapKeyRef: {name: cairn-bootstrap, key: until, optional: true}}
          ports:
            - {name: clients, containerPort: 24000, protocol: UDP}
            - {name: metrics, containerPort: 9464}
          startupProbe:
            httpGet: {path: /health, port: 9464}
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /health, port: 9464}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: 9464}
            periodSeconds: 2
            timeoutSeconds: 2
            # The pause between the pods of a rolling update or a drain, in which the other members and the clients reconnect.
            # Before Kubernetes 1.34, a StatefulSet with parallel pod management rolls without waiting for its minimum ready time.
            successThreshold: 10
          resources:
            requests: {cpu: "2", memory: 4Gi}
            # The heap and the page cache are sized from this limit, which /dev/shm counts against too.
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/cairn}
            - {name: secret, mountPath: /run/cairn, readOnly: true}
            - {name: shm, mountPath: /dev/shm}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: secret
          secret: {secretName: cairn}
        - name: shm
          emptyDir: {medium: Memory, sizeLimit: 1Gi}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
