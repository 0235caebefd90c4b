# docs/helm.md has the tasks, and the names that other charts have for these values.

# For `condition: okapi.enabled` in a chart that depends on this one.
enabled: true

# Number of members, from 1 to 9: 3 tolerate one failure, 5 tolerate two. Default: 3.
replicaCount:
# Writes the members into the pods, which then need no Role and no API server. Their number must
# then change by one at a time.
staticMembers: false
# Number of the first member, as in its file myid.
minServerId: 1
# A Job that refuses an upgrade whose image is too old for this chart. With false, the chart also
# creates no Role, so the members are static.
changeCheck:
  enabled: true

# The objects have the name of the release, and in a dependency <release>-<chart or alias>.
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
  # As in sha256:…; takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets, in addition to global.imagePullSecrets.
  pullSecrets: []

# Keys of zoo.cfg, as in docs/reference/configuration.md. They take precedence over those that the chart sets.
config:
  tickTime: 2000
  initLimit: 10
  syncLimit: 5
  # Time in which clients can leave a member that stops.
  stopDelayMs: 5000
  # Time for which the DNS of the cluster can answer with the previous address of a pod.
  readyDelayMs: 30000
# Default: info.
logLevel: ""

# -- Volumes. Kubernetes does not let an upgrade change them. --------------------------------------

persistence:
  # Without volumes, the data ends with the pods.
  enabled: true
  size: 10Gi
  # Default: global.defaultStorageClass, or that of the cluster. "-" stands for no class.
  storageClass: ""
  accessModes: [ReadWriteOnce]
  labels: {}
  annotations: {}
  selector: {}
  # /data, or /data/data for a volume of Bitnami's chart.
  dataDir: /data
  # The volume of dataLogDir.
  dataLogDir:
    size: 10Gi
    # Default: the class of the other volume.
    storageClass: ""
    selector: {}
# /datalog gives the transaction log a volume of its own.
dataLogDir: ""

# -- Backup and restore ----------------------------------------------------------------------------

backup:
  enabled: false
  # When a CronJob saves and verifies a snapshot.
  schedule: "17 */6 * * *"
  # Seconds between the runs of a continuous backup, which has every transaction. It replaces the
  # CronJob; 0 for none.
  every: 0
  # Number of snapshots that are kept, with the transactions after them.
  keep: 28
  # Also keeps all that is needed for the states of so many days.
  keepDays: 0
  # Age in seconds at which the backup counts as stale. Default: it follows schedule or every.
  maxAge: 0
  # As in s3://bucket/prod, in place of a claim.
  url: ""
  # Default: a new claim <name>-backup, which stays when the release is uninstalled.
  existingClaim: ""
  size: 10Gi
  storageClass: ""

# Starts a new ensemble from a backup. While these values are set, no backups go to backup.url or
# backup.existingClaim.
restore:
  # As in s3://bucket/prod.
  url: ""
  # Or the claim with the backups.
  claim: ""
  # A dated folder that chart 0.3.0 has written to the claim.
  folder: ""
  # A zxid or a time, in quotes: "0x10000a3b", "2026-03-01T12:00:00Z". Default: the newest state.
  to: ""

# Access to backup.url and restore.url.
s3:
  # Name of a Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Without one, the pods use the
  # role of their serviceAccount.
  secret: ""
  region: ""
  # For another store than Amazon's, as in https://s3.example.org.
  endpoint: ""
  # Name of a Secret with ca.crt, if a private authority has issued the certificate of the store.
  caSecret: ""
  # Further variables for AWS's SDK.
  extraEnvVars: []

# -- Security --------------------------------------------------------------------------------------

# TLS for clients and between the members. The names of the files are those of `okapi secure`.
tls:
  # Name of a Secret with the files; empty for no TLS.
  secret: ""
  # Its keys: the key with its certificate, and the issuers of clients and of members.
  keyStore: server.pem
  trustStore: clients-ca.pem
  quorumTrustStore: ca.pem
  # Its key with revocation lists; empty for none.
  crl: revoked.pem
  # Its keys with the passwords of the stores; empty if they have none.
  keyStorePassword: ""
  trustStorePassword: ""
  # Whether clients can also connect without TLS, on port 2181.
  plainPort: false
  # Certificates of cert-manager 1.15 or later, in place of the Secret and its keys.
  certManager:
    enabled: false
    # Issuer for the port of the clients, which must write ca.crt.
    # Default: a new authority, as the Issuer <name>.
    issuerRef: {}
    # Further names by which clients connect.
    dnsNames: []

# Users of SASL. A keytab and a krb5.conf can be in the same Secret, which is at /secrets/jaas.
jaas:
  # Name of a Secret with the JAAS file; empty for no SASL.
  secret: ""
  key: jaas.conf
  # Whether clients must authenticate by SASL.
  required: false

# The token for HTTP requests that change something, such as those of `okapi drain`.
token:
  # Name of a Secret with the token. Without one, backups and restores generate one.
  secret: ""
  key: token

# On OpenShift the cluster chooses user and groups, so the chart omits them; see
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

# The account of the pods, by default `default`, gets a Role to read the scale of the StatefulSet.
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
# Fixed. The charts of applications read them.
containerPorts: { client: 2181, tls: 2281, follower: 2888, election: 3888 }

# Lets only the members reach the ports for elections and data.
networkPolicy:
  enabled: true
  # If false, clients need the label <name>-client: "true".
  allowExternal: true
  extraIngress: []

# -- Monitoring ------------------------------------------------------------------------------------

metrics:
  # Opens port 7000, which has neither TLS nor authentication. Its metrics name the children of /.
  enabled: false
  # Who may reach the port, as `from` in a NetworkPolicy; empty for all.
  from: []
  # Scrapes by the Prometheus Operator; also opens the port.
  serviceMonitor:
    enabled: false
    # Label `job` of the metrics. The dashboard shows each job as one ensemble.
    job: okapi
    interval: 30s
    scrapeTimeout: ""
    # Default: that of the release.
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
    # Further rules.
    rules: []
  # A ConfigMap for the sidecar of Grafana's chart. One serves all releases.
  dashboard:
    enabled: false
    namespace: ""
    labels: { grafana_dashboard: "1" }
    annotations: {}

# -- Placement -------------------------------------------------------------------------------------

# Default: evenly over the zones, as far as they have room. A constraint without labelSelector gets
# that of the members.
topologySpreadConstraints: []
# Whether two members can run on one node: soft (if there is no other), hard (never), or "".
podAntiAffinityPreset: soft
# A podAntiAffinity in it replaces the preset.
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
# a socket thread for each 512 MiB, unless the node or a CPU limit has fewer than three processors.
# A default yields if a request would otherwise exceed its limit.
resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1Gi
# For the pods of backups, checks and `helm test`.
jobResources:
  requests:
    cpu: 50m
    memory: 256Mi
  limits:
    memory: 512Mi

# Time in which a member has to stop: at least stopDelayMs, stopTimeoutMs (8 s) and 2 s. A surplus
# member also waits for its removal, for which another pod may have to start first.
terminationGracePeriodSeconds: 300
# Time for which a member is ready before an upgrade restarts the next one.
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
# Names of a ConfigMap and of a Secret with further variables.
extraEnvVarsCM: ""
extraEnvVarsSecret: ""
# These lists can contain templates, such as {{ .Release.Name }}.
extraEnvVars: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
sidecars: []
# Further objects.
extraDeploy: []
