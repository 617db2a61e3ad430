# A cluster of Odradek. docs/kubernetes.md shows how to run, change and enlarge it.

image:
  repository: odradek
  # The chart's appVersion if empty.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of secrets with logins to the registry.
  pullSecrets: []

# The name of all resources; that of the release if empty.
fullnameOverride: ""
# The id of a new cluster, as `odradek storage random-uuid` makes it. If it is empty, `helm install`
# draws one at random and keeps it, while `helm template` derives it from the names of the namespace
# and the release. It must not change later.
clusterId: ""

# ---- Pools of nodes ----
# Everything from here to `pools` applies to every pool that does not set it itself.

# The number of nodes. It can grow at any time. The chart refuses fewer than there are, unless
# allowShrink is set.
replicas: 3
# What the nodes are: brokers, controllers, or both.
roles: [broker, controller]
# In a pool with both roles only so many nodes, the first ones, are controllers: more brokers do not
# need more of them. Three survive the loss of one, five the loss of two.
controllers: 3
# The number of the first node (node.id); the others count on from it. It must not change later.
firstId: 0

storage:
  # Of each node. It can grow if the storage class allows that.
  size: 10Gi
  # The storage class; the default one if empty. It must not change later.
  class: ""

resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# The rack of the brokers. If it is empty, each broker takes the zone of its Kubernetes node. From
# Kubernetes 1.35 on pods learn that without any rights; before, such a broker has no rack.
rack: ""
# Nodes are spread evenly over zones and Kubernetes nodes. Where that is impossible, a node starts
# elsewhere (ScheduleAnyway) or waits (DoNotSchedule).
whenUnsatisfiable: ScheduleAnyway
nodeSelector: {}
tolerations: []
affinity: {}
podAnnotations: {}
podLabels: {}

# Pools by name, each with the settings from above that it changes. If there is none, there is one
# with the name `node`. Controllers and brokers of their own:
#
#   pools:
#     controller: { roles: [controller], storage: { size: 5Gi } }
#     broker: { roles: [broker], replicas: 5, firstId: 100 }
pools: {}

# ---- The cluster ----

# Lets an upgrade remove nodes and controllers. docs/kubernetes.md says what to do before and after.
allowShrink: false

# Kafka's configuration, by its keys (docs/configuration.md). A change restarts the nodes, one after
# the other.
config: {}
#  log.retention.hours: 72

# Keys whose values come from Secrets, since `config` is stored in a ConfigMap. A node reads a changed
# Secret at its next restart.
secretConfig: {}
#  delegation.token.secret.key: { secret: delegation-tokens, key: secret-key }

# Environment variables of the nodes, in the form of a container's `env`.
extraEnv: []
#  - name: KAFKA_OPTS
#    value: -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=https://id.example.org/keys

# Names of Secrets that each node mounts at /etc/odradek/secrets/NAME, for example with a JAAS file.
extraSecrets: []

# RollingUpdate restarts one node of each pool at a time. With OnDelete a node takes its changes when
# you delete its pod: needed where several pools have brokers.
updateStrategy: RollingUpdate
# How long a node goes on serving after it was told to stop, in s. Some clients need ten to come back to
# the node that restarted before it.
stopDelaySeconds: 10
# How long a node may take to stop, in s: it hands over what it leads and closes its logs.
terminationGracePeriodSeconds: 60
# How many nodes may be missing when Kubernetes nodes are emptied.
maxUnavailable: 1

# ---- Security ----

tls:
  # A secret with `tls-combined.pem` (a private key and its certificates) and `ca.crt`. With it all
  # listeners speak TLS, and nodes log in to each other by this certificate. A renewed one is used
  # without a restart. It cannot be switched on or off while the cluster runs.
  secret: ""
  # The subject of the certificate; CN= and the name of all resources if empty.
  subject: ""

users:
  # A secret with a password for each user, whose name is the key. With it clients log in by
  # SCRAM-SHA-512 and need rights. Needs tls.secret. Each install and upgrade sets the passwords.
  secret: ""
  # Users that may do anything.
  admins: [admin]

# Lets only nodes of this release reach the ports on which they talk to each other, where the network
# of your Kubernetes knows policies.
networkPolicy: true

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# ---- Clients outside of Kubernetes ----

outside:
  # Makes a service for each broker: NodePort, LoadBalancer, or ClusterIP if something of yours leads
  # to it, such as a gateway. Nothing if empty.
  type: ""
  # The name by which clients reach a broker; {id} stands for its number. With NodePort it may be empty:
  # then it is the address of the broker's Kubernetes node.
  host: ""
  # The port at that name, with LoadBalancer and ClusterIP.
  port: 9095
  # With NodePort: the port of broker 0. Each other broker has its number added.
  nodePort: 30900
  # Of the services; {id} stands for the number of the broker here, too.
  annotations: {}
  #  external-dns.alpha.kubernetes.io/hostname: kafka-{id}.example.org

# ---- Monitoring ----

monitoring:
  # A Secret whose key `token` is the bearer token for metrics. If it is empty, a cluster with an
  # authorizer gets the Secret NAME-metrics with a random token, which upgrades keep. Set it if a tool
  # such as Argo CD renders the chart: `helm template` generates another token each time.
  tokenSecret: ""
  # Serves metrics without a token despite an authorizer. They name topics, groups and users.
  allowUnauthenticated: false
  # For the Prometheus operator: where metrics are, and the alerts.
  serviceMonitor: false
  rules: false
  # A ConfigMap with the dashboards, which Grafana's sidecar finds by its label.
  dashboards: false
  # Labels by which your Prometheus finds the ServiceMonitor and the rules.
  labels: {}
  #  release: kube-prometheus-stack
