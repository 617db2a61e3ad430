# Values of the Odradek chart. docs/deploy/kubernetes.md shows how to install, upgrade and scale a cluster.

image:
  repository: odradek
  # The chart's appVersion if empty.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of image pull Secrets.
  pullSecrets: []

# The name of all resources; the release name if empty.
fullnameOverride: ""
# The id of a new cluster, from `odradek storage random-uuid`. If empty, `helm install` generates a
# random one and upgrades keep it, while `helm template` derives it from the namespace and release
# names. It cannot change later.
clusterId: ""

# ---- Node pools ----
# Everything from here to `pools` is the default for every pool.

# The number of nodes. It can grow at any time. Scaling down requires allowShrink.
replicas: 3
# process.roles: broker, controller, or both.
roles: [broker, controller]
# In a pool with both roles, only this many nodes (the first ones) are controllers. A quorum of three
# tolerates one failure, a quorum of five tolerates two.
controllers: 3
# The node.id of the first node; the others follow in sequence. It cannot change later.
firstId: 0

storage:
  # The volume size per node. It can grow if the storage class allows volume expansion.
  size: 10Gi
  # The storage class; the default class if empty. It cannot change later.
  class: ""

resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# broker.rack. If empty, each broker uses the zone of its Kubernetes node. That needs Kubernetes 1.35
# or newer; on older versions the broker then has no rack.
rack: ""
# Pods are spread evenly over zones and Kubernetes nodes. If that is impossible, a pod starts
# elsewhere (ScheduleAnyway) or stays pending (DoNotSchedule).
whenUnsatisfiable: ScheduleAnyway
nodeSelector: {}
tolerations: []
affinity: {}
podAnnotations: {}
podLabels: {}

# Pools by name, each with the values above that it overrides. If empty, there is one pool, `node`.
# For dedicated controllers and brokers:
#
#   pools:
#     controller: { roles: [controller], storage: { size: 5Gi } }
#     broker: { roles: [broker], replicas: 5, firstId: 100 }
pools: {}

# ---- The cluster ----

# Allows an upgrade to remove nodes and controllers. Decommission them first: docs/deploy/kubernetes.md#shrink.
allowShrink: false

# Broker configuration (docs/reference/configuration.md). A change triggers a rolling restart.
config: {}
#  log.retention.hours: 72

# Serves the schema registry on port 8081 of the brokers and of the bootstrap Service, with the TLS
# settings and users of the client listener (docs/operate/schema_registry.md).
schemaRegistry:
  enabled: false

# A bucket enables tiered storage on the brokers (docs/operate/tiered_storage.md). Credentials come
# from serviceAccount or secretConfig. Add about 256Mi to the brokers' memory.
tieredStorage:
  bucket: ""
  # us-east-1 if empty.
  region: ""
  # The URL of a store other than Amazon S3.
  endpoint: ""
  keyPrefix: ""

# Online backups to the bucket of tieredStorage (docs/recover/backup.md). They need
# odradek.backup.secret in secretConfig.
backup:
  enabled: false
  # 0: only on request.
  intervalMinutes: 60
  retentionDays: 7

# The service account of the pods that run brokers, for example to assume a role for the bucket.
serviceAccount:
  create: false
  # If empty: the name of all resources with `create`, and otherwise the namespace's default account.
  name: ""
  annotations: {}
  #  eks.amazonaws.com/role-arn: arn:aws:iam::123456789012:role/kafka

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

# RollingUpdate restarts one node of each pool at a time. With OnDelete, a change applies when you
# delete the pod; it is required if several pools have brokers.
updateStrategy: RollingUpdate
# Seconds that a terminating pod keeps serving (preStop). Some clients need 10 s to reconnect to the
# node that restarted before it.
stopDelaySeconds: 10
# Seconds allowed for a controlled shutdown, which transfers leadership and closes the logs.
terminationGracePeriodSeconds: 60
# The PodDisruptionBudget: how many pods may be unavailable while Kubernetes nodes are drained.
maxUnavailable: 1

# ---- Security ----

tls:
  # A Secret with `tls-combined.pem` (a private key and its certificate chain) and `ca.crt`. It enables
  # TLS on all listeners and mTLS between nodes. A renewed certificate is reloaded without a restart.
  # TLS cannot be enabled or disabled on a running cluster.
  secret: ""
  # The certificate's subject. If empty, CN= followed by fullnameOverride or the release name.
  subject: ""

users:
  # A Secret with user names as keys and passwords as values. It enables SCRAM-SHA-512 authentication
  # and ACLs, and requires tls.secret. Each install and upgrade sets the passwords.
  secret: ""
  # Super users (super.users).
  admins: [admin]

# Creates a NetworkPolicy that limits the inter-broker and controller ports to the nodes of this
# release. Your network plugin must enforce it.
networkPolicy: true

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# ---- External access ----

outside:
  # Creates a Service for each broker: NodePort, LoadBalancer, or ClusterIP behind your own gateway.
  # If empty, there is no external access. It requires users.secret, or tls.secret and
  # `ssl.client.auth: required` in config.
  type: ""
  # The advertised host name; {id} is replaced by the broker id. With NodePort it may be empty, to
  # advertise the address of the broker's Kubernetes node.
  host: ""
  # The advertised port, with LoadBalancer and ClusterIP.
  port: 9095
  # With NodePort: the port of broker 0. Each broker uses this port plus its id.
  nodePort: 30900
  # Annotations of the Services; {id} is replaced by the broker id.
  annotations: {}
  #  external-dns.alpha.kubernetes.io/hostname: kafka-{id}.example.org

# ---- Web console ----

console:
  # Serves the web console on port 9480 of each broker. Without users.secret it has no sign-in, and
  # listens only on the pod's loopback address, which `kubectl port-forward` reaches.
  enabled: false
  # Rejects every change, whatever the user's ACLs allow.
  readOnly: false
  # Host names under which browsers reach it, besides localhost, the pod, the Service and publicUrl.
  hosts: []
  # The name that the console shows. Default: NAMESPACE/NAME.
  clusterName: ""
  # The URL behind an Ingress or another proxy, such as https://tools.example.org/kafka.
  publicUrl: ""
  # Addresses or networks of the proxy's pods, whose X-Forwarded-* headers the console accepts.
  trustedProxies: []
  # With users.secret, the Service NAME-console keeps each client address on one broker.
  service:
    annotations: {}
  # Routes the host and path of publicUrl to that Service. The controller must connect by HTTPS and keep
  # a browser on one pod. The chart sets the annotations of ingress-nginx for both; add those of another.
  ingress:
    enabled: false
    className: ""
    # A TLS Secret for the host. Default: the controller's own certificate.
    tlsSecret: ""
    annotations: {}

# ---- Monitoring ----

monitoring:
  # A Secret whose key `token` is the bearer token for metrics. If it is empty, a cluster with
  # authentication or ACLs gets the Secret NAME-metrics with a random token, which upgrades keep. Set it if
  # a tool such as Argo CD renders the chart: `helm template` generates another token each time.
  tokenSecret: ""
  # Serves metrics without a token on a secured cluster. They name topics, groups and users.
  allowUnauthenticated: false
  # For the Prometheus operator: a ServiceMonitor, and a PrometheusRule with the alerts.
  serviceMonitor: false
  rules: false
  # The ServiceMonitor also scrapes the metrics that clients push.
  clientMetrics: false
  # A ConfigMap with the dashboards, which Grafana's sidecar finds by its label.
  dashboards: false
  # Labels by which your Prometheus selects the ServiceMonitor and the PrometheusRule.
  labels: {}
  #  release: kube-prometheus-stack
