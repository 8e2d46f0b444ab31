# docs/operators/kubernetes.md describes the procedures that use these values.
#
# As a dependency of another chart, this one also accepts `enabled` and `global`.

image:
  # Required: the repository to which you pushed the image, without a tag.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# The number of pods. Without `expect`, all are voters, and it must be 1, 3, 5 or 7.
replicas: 3
# The cluster_id of `vxc status`. Set it once the cluster has formed.
clusterId: ""
# Further vxcd options, such as {election-timeout: 1s, log-format: json}. A new cluster with the default memory limit
# and storage.size gets a state-quota of 5G. If you change either, set it too: see Sizes in docs/operators/tuning.md.
config: {}

# For a cluster that spans several sites, with one release in each.
site: ""
# True for a site that is added to an existing cluster. The release then never creates a cluster.
standby: false
# The nodes of all sites, as HOST[:PORT], beginning with the first active site. Default: this release's pods.
discover: []
# The number of voters in the whole cluster: 1, 3, 5 or 7. Default: replicas.
expect: 0
# The HOST:PORT at which all sites reach a pod, such as $(POD_NAME).west.example.org:7400. Default: its name in the
# Kubernetes cluster's DNS.
advertise: ""

# The users of applications, such as {shop: {grants: ["write:shop"]}}. With `certificate: NAME`, the user authenticates
# with your own certificate for NAME, and the chart issues none.
users: {}

# An existing Secret with the cluster secret in the key `secret`. Default: generated.
clusterSecret: ""
tls:
  # The generated CAs. The first signs the certificates, and all are trusted.
  authorities: [a]
  # `secret` is an existing Secret with ca.crt, tls.crt and tls.key; default: generated. `name` is a subject
  # alternative name in its certificate.
  node: {secret: "", name: node.vxc.internal}
  admin: {secret: "", name: admin.vxc.internal}
  monitor: {secret: "", name: monitor.vxc.internal}

storage:
  size: 20Gi
  # Default: the default storage class.
  class: ""
  # Part of the name of every volume claim. A restore uses a new number, so that the old volumes stay intact.
  generation: 1

backup:
  enabled: true
  every: 1h
  keep: 24
  keepDaily: 7
  keepWeekly: 4
  # When the volume is full, the oldest backups are deleted, down to this number; 0 lets new backups fail instead.
  keepMin: 2
  # Each member gets a backup volume of this size and class, unless they share an existing ReadWriteMany claim.
  # Allow four times the state quota, for keepMin backups and a new one.
  size: 20Gi
  class: ""
  sharedClaim: ""

# While a source is set, the release runs a restore Job instead of the members.
restore:
  # A snapshot file in the volume of `claim`, or "-" for standard input.
  file: ""
  claim: ""
  # Alternatively, the data volume of a member that survived a quorum loss.
  dataClaim: ""

prometheus:
  # Create a PodMonitor and a PrometheusRule. Needs the Prometheus Operator.
  enabled: false
  # The labels by which your Prometheus selects them.
  labels: {}

# vxcd uses half of the memory limit and leaves the rest to the page cache. CPU throttling causes leader elections, so
# there is no CPU limit.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 1Gi}

# required: one member per Kubernetes node. preferred: members may share one, and then fail together.
antiAffinity: required
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 7400
  runAsGroup: 7400
  fsGroup: 7400
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# "::" accepts IPv4 and IPv6. Use 0.0.0.0 if the kernel has no IPv6 support.
host: "::"
clusterDomain: cluster.local
