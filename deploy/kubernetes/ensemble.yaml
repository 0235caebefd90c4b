# An ensemble of three members. Clients connect to zookeeper:2181.
#
#   kubectl apply -f ensemble.yaml
#   kubectl scale statefulset zookeeper --replicas 5
#
# docs/containers.md says how to build the image, and what to consider.
apiVersion: v1
kind: Service
metadata:
  name: zookeeper
  labels: { app: zookeeper }
spec:
  selector: { app: zookeeper }
  ports:
    - { name: client, port: 2181, targetPort: client }
---
# Keys that reload. The members apply a change without a restart; okapi status shows a mistake.
apiVersion: v1
kind: ConfigMap
metadata:
  name: zookeeper-settings
  labels: { app: zookeeper }
data:
  zoo.cfg: |
    # maxClientCnxns=60
---
# Gives each member a name, such as zookeeper-0.zookeeper-members.
apiVersion: v1
kind: Service
metadata:
  name: zookeeper-members
  labels: { app: zookeeper }
spec:
  clusterIP: None
  # Members have to find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: zookeeper }
  ports:
    - { name: client, port: 2181, targetPort: client }
    - { name: quorum, port: 2888, targetPort: quorum }
    - { name: election, port: 3888, targetPort: election }
---
# The ports for members are neither encrypted nor authenticated.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: zookeeper
  labels: { app: zookeeper }
spec:
  podSelector:
    matchLabels: { app: zookeeper }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: client }
    - from:
        - podSelector:
            matchLabels: { app: zookeeper }
      ports:
        - { port: quorum }
        - { port: election }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zookeeper
  labels: { app: zookeeper }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: zookeeper }
---
# The members follow the replicas of their StatefulSet.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: zookeeper-members
  labels: { app: zookeeper }
rules:
  - { apiGroups: [apps], resources: [statefulsets/scale], resourceNames: [zookeeper], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: zookeeper-members
  labels: { app: zookeeper }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: zookeeper-members }
subjects:
  - { kind: ServiceAccount, name: default }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zookeeper
  labels: { app: zookeeper }
spec:
  serviceName: zookeeper-members
  replicas: 3
  # One member alone does not become ready, so the others must not wait for it.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: zookeeper }
  template:
    metadata:
      labels: { app: zookeeper }
    spec:
      # A surplus member waits for its removal. Any other stops within seconds.
      terminationGracePeriodSeconds: 300
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: zookeeper }
      containers:
        - name: zookeeper
          image: okapi:0.6.0
          env:
            # All possible members. Each finds its number by its host name. With ;2181, Curator
            # would switch to these names, which only this namespace resolves.
            - name: ZOO_SERVERS
              value: >-
                server.1=zookeeper-0.zookeeper-members:2888:3888
                server.2=zookeeper-1.zookeeper-members:2888:3888
                server.3=zookeeper-2.zookeeper-members:2888:3888
                server.4=zookeeper-3.zookeeper-members:2888:3888
                server.5=zookeeper-4.zookeeper-members:2888:3888
                server.6=zookeeper-5.zookeeper-members:2888:3888
                server.7=zookeeper-6.zookeeper-members:2888:3888
                server.8=zookeeper-7.zookeeper-members:2888:3888
                server.9=zookeeper-8.zookeeper-members:2888:3888
            - { name: ZOO_CFG_clientPort, value: "2181" }
            - { name: ZOO_CFG_declaredSize, value: statefulset/zookeeper }
            - { name: ZOO_CFG_liveConfigFile, value: /okapi-settings/zoo.cfg }
            # An earlier image would ignore that file. It refuses this value.
            - { name: ZOO_CFG_electionAlg, value: needs-an-image-with-liveConfigFile }
            - { name: ZOO_DATA_LOG_DIR, value: /data }
            - { name: ZOO_INIT_LIMIT, value: "10" }
            - { name: ZOO_SYNC_LIMIT, value: "5" }
            # HTTP is available on the client port.
            - { name: ZOO_ADMINSERVER_ENABLED, value: client-port }
            # The name of a new pod cannot be resolved at once.
            - { name: ZOO_CFG_quorumListenOnAllIPs, value: "true" }
            - { name: ZOO_CFG_fastleader_maxNotificationInterval, value: "2000" }
            - { name: ZOO_CFG_stopDelayMs, value: "5000" }
            # DNS can answer with the previous address of a pod for this time.
            - { name: ZOO_CFG_readyDelayMs, value: "30000" }
          ports:
            - { name: client, containerPort: 2181 }
            - { name: quorum, containerPort: 2888 }
            - { name: election, containerPort: 3888 }
          startupProbe:
            httpGet: { path: /livez, port: client }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /livez, port: client }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 60
          readinessProbe:
            httpGet: { path: /readyz, port: client }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          resources:
            requests: { cpu: 250m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: conf, mountPath: /conf }
            - { name: okapi-settings, mountPath: /okapi-settings, readOnly: true }
            - name: okapi-api
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
      volumes:
        - name: conf
          emptyDir: {}
        - name: okapi-settings
          configMap: { name: zookeeper-settings }
        - name: okapi-api
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt, items: [{ key: ca.crt, path: ca.crt }] }
              - downwardAPI:
                  items: [{ path: namespace, fieldRef: { fieldPath: metadata.namespace } }]
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
