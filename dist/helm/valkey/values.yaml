# The image needs a shell, so valkey-go-minimal does not do. Push the one of `make image` where your nodes can pull it.
image:
  repository: valkey-go
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []

auth:
  # The password of servers and sentinels. This or existingSecret is required.
  password: ""
  # The token for /metrics and the sentinels' page. The ServiceMonitor needs it.
  httpToken: ""
  # A secret with the key password, and perhaps http-token, in place of the two above.
  existingSecret: ""
  # A secret whose key users.conf has user and role lines for the servers, as in valkey.conf.
  usersSecret: ""

tls:
  # A secret with tls.crt, tls.key and ca.crt turns TLS on, in place of plain text. Running pods load a renewed one.
  existingSecret: ""
  requireClientCertificates: false

# A single fault is only a pause for the clients of the front ports, and each command runs once. It gives strict mode,
# the AOF and a recovery time.
exactlyOnce: false
# Strict mode, in which no acknowledged write is lost. exactlyOnce implies it.
strict: false
# Users that are added on the primary reach its replicas.
replicateAcl: false
# What loadmodule gets: json, bf and search, or Redis's names rejson.so, redisbloom.so and redisearch.so.
modules: []

# These two cannot change once the fleet exists. Nor can storage, except as in docs/reference/kubernetes.md#larger-volumes.
primaryName: mymaster
clusterDomain: cluster.local

server:
  replicas: 3
  # More lines for valkey.conf, such as "maxmemory 3gb". They win over the chart's.
  config: ""
  storage: {size: 8Gi, className: ""}
  # Half of it is for the primary's failover and the wait for a healthy fleet, and the rest for saving.
  terminationGracePeriodSeconds: 120
  # The values from here on also exist under sentinel, front, archive and backup.
  # Without resources, a pod requests 50m of CPU and 64Mi. Request the memory that a server's data needs.
  resources: {}
  nodeSelector: {}
  tolerations: []
  # The term that antiAffinity makes is added to it.
  affinity: {}
  # They replace what zoneSpread makes.
  topologySpreadConstraints: []
  priorityClassName: ""
  podLabels: {}
  podAnnotations: {}
  extraVolumes: []
  extraVolumeMounts: []

sentinel:
  replicas: 3
  # How long a single fault may hold a client, from 500 up. With 0 it is that of exactlyOnce, or else there is none.
  recoverWithinMilliseconds: 0
  # With a recovery time, this is only for a primary that is busy with a command.
  downAfterMilliseconds: 5000
  failoverTimeoutMilliseconds: 60000
  # More lines for sentinel.conf, such as "sentinel consistent-reads yes".
  config: ""
  storage: {size: 1Gi, className: ""}

# The pods behind the service that follows the primary. Clients that ask the sentinels need none: set replicas to 0.
front:
  replicas: 2
  # A pod that stops ends each connection between two requests, spread over this time. With 0 it closes all at once.
  drainSeconds: 10
  serviceType: ClusterIP
  serviceAnnotations: {}

# A service of all ready servers, the primary included. Reads from it may be stale.
readService:
  enabled: false
  type: ClusterIP
  annotations: {}

# A continuous archive of every write and the users. It needs strict or exactlyOnce.
archive:
  # This switches it on: s3://bucket/prefix, or a folder below /archive, where existingClaim is mounted.
  to: ""
  # A secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and perhaps AWS_REGION or AWS_ENDPOINT_URL.
  existingSecret: ""
  # Asks the cloud for the credentials of the service account or node, in place of those keys.
  instanceCredentials: false
  # A service account for the archivers alone. Without it, all pods of the release get their rights to the bucket.
  existingServiceAccount: ""
  # More than one replica needs ReadWriteMany.
  existingClaim: ""
  # One works, and the others stand by.
  replicas: 2
  # A public key of age ("age1..."), for which the archive is encrypted.
  recipient: ""
  keep: 7d
  # More arguments of valkey-archive run, such as [--base-every, 6h].
  options: []

# A CronJob that writes dated dumps to a claim of yours, which outlives the release.
backup:
  enabled: false
  existingClaim: ""
  schedule: "0 3 * * *"
  keep: 7

# required puts the pods of each kind on different nodes; preferred also runs on fewer nodes.
antiAffinity: preferred
# The same for zones: required, preferred or none. Only three or more zones let a fleet outlive any one of them.
zoneSpread: preferred
disruptionBudget: true
# helm upgrade changes nothing unless the fleet could lose a pod. Switch it off for an upgrade that repairs the fleet.
upgradeCheck: true
# That check's pod has the sentinels' labels and annotations, and those that keep a mesh's sidecar out. These win.
upgradeCheckPod: {labels: {}, annotations: {}}

# All objects and pods get these.
commonLabels: {}
commonAnnotations: {}

# The chart makes an account without rights, unless you name one.
serviceAccount:
  existing: ""
  annotations: {}

networkPolicy:
  enabled: false
  # Who may connect, as the "from" list of a NetworkPolicy. An empty list means all pods of the namespace.
  clients: []
  metrics: []

# On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

# Alert rules for the series of that ServiceMonitor.
prometheusRule:
  enabled: false
  labels: {}
