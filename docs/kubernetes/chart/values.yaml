# Number of members: 3 tolerate one failure, 5 tolerate two. Change it by one at a time, and let each
# update end before the next; otherwise the old and the new members could both have a majority.
replicas: 3

image:
  repository: okapi
  # Default: the appVersion of the chart.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Keys of zoo.cfg, as in docs/configuration.md. They take precedence over those that the chart sets.
config:
  tickTime: 2000
  initLimit: 10
  syncLimit: 5
  # Time in which clients can leave a member that stops.
  stopDelayMs: 5000

# Further environment variables, as in a pod.
env: []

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

# Users of SASL. A keytab and a krb5.conf can be in the same Secret, which is at /secrets/jaas.
jaas:
  # Name of a Secret with the JAAS file; empty for no SASL.
  secret: ""
  key: jaas.conf
  # Whether clients must authenticate by SASL.
  required: false

# The token for HTTP requests that change something, such as those of `okapi drain`.
token:
  # Name of a Secret with the token; empty for none.
  secret: ""
  key: token

# Scrapes by the Prometheus Operator, of port 7000, which has neither TLS nor authentication. Its
# metrics name the children of /.
serviceMonitor:
  enabled: false
  interval: 30s
  # Labels by which Prometheus selects the ServiceMonitor.
  labels: {}
  # Who may reach the port, as `from` in a NetworkPolicy; empty for all.
  from: []

storage:
  size: 10Gi
  # Default: the default class of the cluster.
  className: ""

# A quarter of the memory limit is for V8's heap, and most of the rest for znodes. A member has
# a socket thread for each 512 MiB, unless the node or a CPU limit has fewer than three processors.
resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1Gi

# Whether two members can run on one node: preferred (if there is no other) or required (never).
antiAffinity: preferred
nodeSelector: {}
tolerations: []
podAnnotations: {}

# Time in which a member has to stop: at least stopDelayMs, stopTimeoutMs (8 s) and 2 s.
terminationGracePeriodSeconds: 60
