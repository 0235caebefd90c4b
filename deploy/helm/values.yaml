# docs/helm.md describes common tasks; docs/reference/helm-values.md has the names of other charts.

# For `condition: okapi.enabled` in a chart that depends on this one.
enabled: true

# Number of members, from 1 to 9: 3 tolerate one failure, 5 tolerate two.
replicaCount: 3
# Puts a fixed member list in the pod spec, so that pods need no Role and no API server access.
# You must then scale by one member at a time.
staticMembers: false
# Server id (myid) of the first member.
minServerId: 1
# If false, the members are static, as with staticMembers.
changeCheck:
  enabled: true

# Objects are named after the release, or <release>-<chart or alias> in a dependency.
# nameOverride gives <release>-<nameOverride>. The name cannot change later.
nameOverride: ""
fullnameOverride: ""
clusterDomain: cluster.local
commonLabels: {}
commonAnnotations: {}

image:
  # global.imageRegistry takes precedence, unless the repository names a host.
  registry: ""
  repository: okapi
  # Default: the appVersion of the chart.
  tag: ""
  # For example sha256:…; takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets, in addition to global.imagePullSecrets.
  pullSecrets: []

# zoo.cfg keys; see docs/reference/configuration.md. They override those that the chart sets.
# A change restarts the pods, unless the key reloads.
config:
  tickTime: 2000
  initLimit: 10
  syncLimit: 5
  # How long a stopping member waits for its clients to move.
  stopDelayMs: 5000
  # How long the cluster DNS may still return a pod's previous address.
  readyDelayMs: 30000
# Default: info.
logLevel: ""

# -- Volumes. Kubernetes does not let an upgrade change them. --------------------------------------

persistence:
  # Without volumes, the data is lost when the pods are deleted.
  enabled: true
  size: 10Gi
  # Default: global.defaultStorageClass, or the cluster default. "-" means no class.
  storageClass: ""
  accessModes: [ReadWriteOnce]
  labels: {}
  annotations: {}
  selector: {}
  # /data, or /data/data for a volume created by Bitnami's chart.
  dataDir: /data
  # The volume for dataLogDir.
  dataLogDir:
    size: 10Gi
    # Default: the class of the data volume.
    storageClass: ""
    selector: {}
# /datalog gives the transaction log a dedicated volume.
dataLogDir: ""

# -- Backup and restore ----------------------------------------------------------------------------

backup:
  enabled: false
  # Schedule of the CronJob that saves and verifies a snapshot.
  schedule: "17 */6 * * *"
  # Seconds between runs of a continuous backup, which captures every transaction. It replaces the
  # CronJob; 0 disables it.
  every: 0
  # Number of snapshots to keep, with the transactions after them.
  keep: 28
  # Also keeps everything needed for point-in-time recovery within this many days.
  keepDays: 0
  # Age in seconds at which the backup counts as stale. Default: derived from schedule or every.
  maxAge: 0
  # An S3 URL such as s3://bucket/prod, instead of a claim.
  url: ""
  # Takes over a backup that has another owner: the zxid from the job's refusal, in quotes, such as
  # "0x100000005". It has no effect once the backup has advanced.
  takeOver: ""
  # Default: a new claim <name>-backup, which is kept when the release is uninstalled.
  existingClaim: ""
  size: 10Gi
  storageClass: ""

# Starts a new ensemble from a backup. While these values are set, no backups go to backup.url or
# backup.existingClaim.
restore:
  # An S3 URL such as s3://bucket/prod.
  url: ""
  # Alternatively, the claim that holds the backups.
  claim: ""
  # A dated directory that chart 0.3.0 wrote to the claim.
  folder: ""
  # A zxid or a time, in quotes: "0x10000a3b", "2026-03-01T12:00:00Z". Default: the newest state.
  to: ""
  # Whether no earlier client can still trust a lock, so that the members need not wait.
  clientsStopped: false

recovery:
  # After permanent quorum loss: the surviving member, such as zookeeper-1. While this is set, that
  # pod runs no server, so that you can run `okapi recover` in it.
  pod: ""

# Access to backup.url and restore.url.
s3:
  # Name of a Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Without one, the pods use the
  # role of their serviceAccount.
  secret: ""
  region: ""
  # For an S3-compatible store, such as https://s3.example.org.
  endpoint: ""
  # Name of a Secret with ca.crt, if a private CA issued the store's certificate.
  caSecret: ""
  # Additional environment variables for the AWS SDK.
  extraEnvVars: []

# -- Security --------------------------------------------------------------------------------------

# TLS for clients and between members. The default file names match those of `okapi secure`.
tls:
  # Name of a Secret with the files; empty for no TLS.
  secret: ""
  # Keys in the Secret: the private key with its certificate, the client CAs, and the member CA.
  keyStore: server.pem
  trustStore: clients-ca.pem
  quorumTrustStore: ca.pem
  # The key that holds the CRLs; empty for none.
  crl: revoked.pem
  # The keys that hold the store passwords; empty for none.
  keyStorePassword: ""
  trustStorePassword: ""
  # Whether clients can also connect without TLS, on port 2181.
  plainPort: false
  # Certificates from cert-manager 1.15 or later, instead of the Secret and its keys.
  certManager:
    enabled: false
    # Issuer for the client port. It must write ca.crt.
    # Default: a new CA, as the Issuer <name>.
    issuerRef: {}
    # Additional DNS names that clients connect to.
    dnsNames: []

# SASL users. A keytab and a krb5.conf can be in the same Secret, mounted at /secrets/jaas.
jaas:
  # Name of a Secret with the JAAS file; empty for no SASL.
  secret: ""
  key: jaas.conf
  # Whether clients must authenticate with SASL.
  required: false

# The token for administrative HTTP requests, such as those of `okapi drain`.
token:
  # Name of a Secret with the token. Without one, backups and restores generate one.
  secret: ""
  key: token

# On OpenShift the cluster assigns the user and groups, so the chart omits them; see
# global.compatibility.openshift.adaptSecurityContext (auto, force or disabled).
podSecurityContext:
  enabled: true
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
containerSecurityContext:
  enabled: true
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

# The pods' service account (`default` unless set) gets a Role to read the StatefulSet's scale.
serviceAccount:
  create: false
  name: ""
  annotations: {}
  automountServiceAccountToken: false
automountServiceAccountToken: false

# -- Network ---------------------------------------------------------------------------------------

service:
  type: ClusterIP
  ports:
    client: 2181
    tls: 2281
  annotations: {}
  loadBalancerSourceRanges: []
  headless:
    annotations: {}
    # Default: <name>-members; in a dependency with the alias zookeeper, <name>-headless.
    servicenameOverride: ""
# Cannot be changed. Parent charts read these values.
containerPorts: { client: 2181, tls: 2281, follower: 2888, election: 3888 }

# Allows only members to reach the election and replication ports.
networkPolicy:
  enabled: true
  # If false, clients need the label <name>-client: "true".
  allowExternal: true
  extraIngress: []

# -- Monitoring ------------------------------------------------------------------------------------

metrics:
  # Opens port 7000, which has neither TLS nor authentication.
  enabled: false
  # Who may reach the port, as `from` in a NetworkPolicy; empty for all.
  from: []
  # Scraping by the Prometheus Operator; also opens the port.
  serviceMonitor:
    enabled: false
    # The `job` label of the metrics. The dashboard shows each job as one ensemble.
    job: okapi
    interval: 30s
    scrapeTimeout: ""
    # Default: the release namespace.
    namespace: ""
    # Labels by which Prometheus selects the ServiceMonitor.
    additionalLabels: {}
    relabelings: []
    metricRelabelings: []
  # Okapi's alerts for this release; also enables the ServiceMonitor.
  prometheusRule:
    enabled: false
    namespace: ""
    additionalLabels: {}
    # Additional rules.
    rules: []
  # A ConfigMap for the Grafana chart's sidecar. One is enough for all releases.
  dashboard:
    enabled: false
    namespace: ""
    labels: { grafana_dashboard: "1" }
    annotations: {}

# -- Placement -------------------------------------------------------------------------------------

# Default: spread evenly across zones where possible. A constraint without a labelSelector gets
# the members' selector.
topologySpreadConstraints: []
# Whether two members can share a node: soft (only if necessary), hard (never), or "".
podAntiAffinityPreset: soft
# A podAntiAffinity here replaces the preset.
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
schedulerName: ""
pdb:
  create: true
  # Default: one member can be unavailable.
  maxUnavailable: ""
  minAvailable: ""

# -- Pods ------------------------------------------------------------------------------------------

# A quarter of the memory limit is for V8's heap, and most of the rest for znodes. A member has
# one socket thread per 512 MiB, unless the node or a CPU limit allows fewer than three CPUs.
# A default is adjusted if a request would otherwise exceed its limit.
resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1Gi
# For backup, check and `helm test` pods.
jobResources:
  requests:
    cpu: 50m
    memory: 256Mi
  limits:
    memory: 512Mi

# Time allowed for shutdown: at least stopDelayMs + stopTimeoutMs (8 s) + 2 s. On scale-down, a
# member also waits to be removed, which may require another pod to start first.
terminationGracePeriodSeconds: 300
# How long a member must be ready before an upgrade restarts the next one.
minReadySeconds: 0
updateStrategy: {}
revisionHistoryLimit: 10
startupProbe: { enabled: true, periodSeconds: 2, failureThreshold: 150 }
livenessProbe: { enabled: true, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
# Cannot be disabled: upgrades and evictions rely on it.
readinessProbe: { enabled: true, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 2 }

podLabels: {}
podAnnotations: {}
hostAliases: []
dnsPolicy: ""
dnsConfig: {}
# Names of a ConfigMap and a Secret with additional environment variables.
extraEnvVarsCM: ""
extraEnvVarsSecret: ""
# These lists can contain templates, such as {{ .Release.Name }}.
extraEnvVars: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
sidecars: []
# Additional Kubernetes objects.
extraDeploy: []
