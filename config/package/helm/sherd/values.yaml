# docs/operating/containers.md explains how to install, grow and repair a cluster with this chart.

image:
  # Required: where you have pushed the image that config/package/Containerfile builds.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The version of PostgreSQL that clients see: 15, 17 or 18 (docs/reference/sql/versions.md). pg_dump must be at least as new.
postgresVersion: 15

# The number of nodes. The pod with the ordinal 0 is node 1.
replicas: 3
# An upgrade refuses to lower replicas while a surplus pod is ready, because its node has not been removed. true skips that check.
forceScaleDown: false
# How many of them form the cluster at its first start. Never change it afterwards: further pods join by themselves.
founders: 3
# A node id is never used twice. A pod whose volume was lost or deleted needs a new one: {"1": 102} makes pod 1 node 102.
nodeIds: {}

# Required: the Secret whose key "password" holds the password of the superuser sherd.
passwordSecret: ""
# The Secret with ca.crt, client.sherd.crt, client.sherd.key, and node.ID.crt and node.ID.key of each node.
tlsSecret: ""
# true hides the other nodes' keys from each node. It then gets a copy of the Secret's other files when its pod starts, so an
# update of the Secret needs a restart of the pods: SIGHUP is not enough.
isolateNodeKeys: false
# true allows a cluster without tlsSecret. Whoever reaches its pods can then read and change all data.
insecure: false
# The Secret whose key "keys" holds the keys that encrypt the volumes' data (docs/operating/encryption.md).
storageKeySecret: ""
# The Secret whose key "token" holds the bearer token that /metrics requires. Empty: none.
metricsTokenSecret: ""
# true mounts the CA certificate of the Kubernetes API, but no token, for logins of service accounts (docs/reference/login-rules.md).
mountKubernetesCa: false

# With OnDelete, a changed pod waits until restart-pods.sh restarts it. With RollingUpdate, Kubernetes restarts pods by itself,
# but does so even while another pod is down, which can take the majority away.
updateStrategy: OnDelete

storage:
  # An installed StatefulSet keeps the size that it was made with. docs/operating/containers.md explains how to enlarge its volumes.
  size: 20Gi
  className: ""

# A node uses up to half of its memory limit, and one event loop for each requested core, unless settings has node.memory_mb
# or node.loops.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}

# Any other key of config/sherd.yaml, for example {storage.gc_ttl: 4h, backup.directories: [/backup]}.
settings: {}
# More variables of the container, as in a pod's env, for example the AWS_* variables of docs/operating/backup.md.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# How long a stopping pod may take to hand its leaderships over and to let transactions end.
drainSeconds: 45

# The service account to which your platform attaches the credentials for backups.
serviceAccountName: ""
# The id of the pod's user and group. Set it to null where the platform assigns one, as OpenShift does.
userId: 999

# HAProxy behind the Service RELEASE-lead. It sends SQL connections to the node that leads this database, where they are fastest.
balancer:
  enabled: false
  database: sherd
  replicas: 3
  # The networks of HAProxy's pods, such as [10.42.7.0/24]. HAProxy then names each client with the PROXY protocol. The nodes
  # require that protocol on the SQL port from every address in them, so other pods there must connect through RELEASE-lead.
  proxyNetworks: []
  image: docker.io/library/haproxy:2.6
  resources:
    requests: {cpu: 100m, memory: 128Mi}
# PreferClose makes the Services prefer a pod in the client's zone. It needs Kubernetes 1.31.
trafficDistribution: ""

clusterDomain: cluster.local
serviceType: ClusterIP
# With a serviceType of LoadBalancer or NodePort, Local keeps the clients' addresses for login rules, throttling and the audit log.
externalTrafficPolicy: ""
podAnnotations: {}
nodeSelector: {}
tolerations: []
# Default: pods prefer different machines and different zones.
affinity: {}
