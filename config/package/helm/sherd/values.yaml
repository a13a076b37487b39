# docs/CONTAINERS.md explains how to install, grow and repair a cluster with this chart.

image:
  # Required: where you have pushed the image that config/package/Containerfile builds.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of nodes. The pod with the ordinal 0 is node 1.
replicas: 3
# How many of them form the cluster at its first start. Never change it afterwards: further pods join by themselves.
founders: 3
# A node id is never used twice. A pod whose volume was lost or deleted needs a new one: {"1": 102} makes pod 1 node 102.
nodeIds: {}

# Required: the Secret whose key "password" holds the password of the superuser sherd.
passwordSecret: ""
# The Secret with ca.crt, client.sherd.crt, client.sherd.key, and node.ID.crt and node.ID.key of each node.
tlsSecret: ""
# true allows a cluster without tlsSecret. Whoever reaches its pods can then read and change all data.
insecure: false

storage:
  size: 20Gi
  className: ""

# A node uses up to half of its memory limit, unless settings has node.memory_mb.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}

# Any other key of config/sherd.yaml, for example {storage.gc_ttl: 4h, backup.directories: [/backup]}.
settings: {}
extraVolumes: []
extraVolumeMounts: []

# How long a stopping pod may take to hand its leaderships over and to let transactions end.
drainSeconds: 45

clusterDomain: cluster.local
serviceType: ClusterIP
podAnnotations: {}
nodeSelector: {}
tolerations: []
# Default: pods prefer different machines and different zones.
affinity: {}
