// Keys that Kafka does not have. They begin with "odradek.", so that no key of Kafka's can ever
// collide; the cluster's id is the one exception, since users know it by that name.

import { boolean, int, list, long, password, string, table } from "../definition.ts";
import { TOPIC_POLICIES } from "../topic_policies.ts";
import { form, oneOf } from "../validity.ts";

export const OWN = table({
  "cluster.id": string(null, { internal: true },
    "Cluster id with which empty directories are formatted: a UUID or any other string."),
  "odradek.cluster.name": string(null, {},
    "Name of the cluster, such as `production`. The console shows it on every page, also before " +
      "the sign-in. If it is unset, the console shows the cluster id."),

  "odradek.format.enable": boolean(null, {},
    "Whether empty log directories are formatted at startup. Otherwise an empty directory " +
      "prevents startup, because its disk may not be mounted. If it is unset, a node without a " +
      "properties file formats them. A node with a file does so only if `cluster.id` is set and " +
      "all its directories are empty."),
  "odradek.format.quorum.enable": boolean(false, {},
    "Whether new controllers bootstrap a quorum automatically, together with " +
      "`controller.quorum.auto.join.enable`. The first controller in " +
      "`controller.quorum.bootstrap.servers` creates it once all others report that they know of " +
      "none, so a controller that lost its disk joins the existing quorum."),
  "odradek.format.scram.file": string(null, {},
    "File with the initial SCRAM users of a new cluster, one per line, in the syntax of " +
      "`odradek storage format --add-scram`: `SCRAM-SHA-512=[name=admin,password=secret]`. " +
      "Controllers read it when they format an empty directory at startup."),
  "odradek.format.release.version": string(null,
    { validity: form("a release of Kafka, as 4.3 or 4.3-IV0", /^\d+\.\d+(-IV\d+)?$/) },
    "The metadata.version of a new cluster, in the syntax of `odradek storage format " +
      "--release-version`. Defaults to 4.3-IV0."),
  "odradek.ignore.dynamic.configs": list([], { entries: "not empty" },
    "Keys whose dynamic values this node ignores, so that it can start despite an unusable one."),
  "odradek.maintenance.brokers": list([],
    { scope: "both", validity: form("a list of broker ids", /^(\d+(,\d+)*)?$/) },
    "Brokers that lead a partition only if no other replica can. `odradek maintenance` sets it. " +
      "Only the cluster-wide dynamic value has an effect."),
  "odradek.topic.policies": list([], { scope: "both", validity: TOPIC_POLICIES },
    "Rules for topics by name, such as `prod.*:deletion=deny` or `*:replicas=3..`. Set it for " +
      "the whole cluster: see docs/operate/topics.md."),
  "odradek.guards.exempt": list([], { scope: "both", entries: "not empty" },
    "Topics and config keys to which no guard or topic policy applies; `*` stands for any " +
      "characters. Set it for the whole cluster, and delete it after the change that needs it."),
  "odradek.reactors": int(null, { min: 1, max: 256, importance: "high" },
    "Number of reactors: threads that serve clients, each with its own partitions and " +
      "connections. Defaults to the number of cores minus one, but at most one per 320 MiB of " +
      "memory; to 1 if that is less than 3. A default above 8 needs 2 cores and 2 GiB per " +
      "reactor, and is at most 32. " +
      "Always 1 on macOS. See docs/deploy/production.md for sizing."),
  "odradek.reactor.lazy.start.enable": boolean(true, {},
    "Whether a node starts with one reactor, and starts the others when that one is saturated. " +
      "All reactors start at once if this is false, if the static configuration disables reactor " +
      "balancing or lowers the heap limit, or if the node stores 2,000 replicas or more."),
  "odradek.thread.heap.max.bytes": long(null, { min: 64 * 2 ** 20 },
    "Heap limit of each reactor and of the metadata thread. The node exits if one exceeds it. " +
      "Defaults to three quarters of the memory of the machine or container. The console and the " +
      "schema registry have the same limit, but at most a third of the memory, and are restarted."),
  "odradek.producer.states.max": int(null, { min: 1, max: 1_000_000_000, scope: "both" },
    "Limit on the producer states of a broker: one for each idempotent producer in each replica " +
      "that it has written to. Beyond it, leaders reject new producer ids with POLICY_VIOLATION. " +
      "Defaults to one per KiB of the memory that is planned for heaps, at most 10 million. " +
      "See docs/deploy/production.md."),
  "odradek.transactional.ids.max": int(null, { min: 1, max: 1_000_000_000, scope: "both" },
    "Limit on the transactional ids that a broker coordinates. Beyond it, InitProducerId rejects " +
      "new ids with POLICY_VIOLATION. Defaults to one per 2 KiB of " +
      "the memory that is planned for heaps, at most 10 million. See docs/deploy/production.md."),
  "odradek.reactor.balancing.enable": boolean(true, { scope: "both" },
    "Whether partitions move between reactors to follow the load. If false, each partition is on " +
      "the reactor that its topic id and number determine."),
  "odradek.balancing.enable": boolean(false, { scope: "both" },
    "Whether the controller continuously moves replicas to fill new brokers, relieve nearly full " +
      "disks and replace dead brokers. Set it for the whole cluster: " +
      "see docs/operate/balancing.md."),
  "odradek.balancing.stable.ms": int(300_000, { min: 5000, scope: "both" },
    "Time, in ms, for which the cluster must be healthy before continuous balancing starts " +
      "moves. It is also the interval between plans."),
  "odradek.balancing.dead.broker.ms": long(1_800_000, { min: 10_000, scope: "both" },
    "Time, in ms, after which continuous balancing replaces the replicas of a broker that is " +
      "down."),
  "odradek.balancing.bytes.per.second": long(52_428_800, { min: 1024, scope: "both" },
    "Throttle of continuous balancing, in bytes per second per broker."),
  "odradek.balancing.max.disk.usage.percent": int(85, { min: 10, max: 100, scope: "both" },
    "Disk usage above which continuous balancing relieves a broker or a log directory."),
  "odradek.balancing.state": list([], { scope: "both", internal: true },
    "The reassignments and throttles that continuous balancing has started. The controller " +
      "maintains it."),
  "odradek.operations": list([], { scope: "both", internal: true },
    "The runs of `odradek balance` and `odradek decommission` that have not completed. A run " +
      "stops when its entry is removed."),
  "odradek.group.rebalance.heartbeat.interval.ms": int(null, { min: 10, scope: "both" },
    "Heartbeat interval, in ms, of members of consumer, share and streams groups during a " +
      "rebalance and for one normal interval after it. If unset, they keep the normal interval, " +
      "as in Kafka."),
  "odradek.metrics.listener": string(null,
    { validity: form("host:port, :port, or nothing", /^$|^(\[.+\]|[^:]*):\d{1,5}$/) },
    "Address, as host:port, of the HTTP listener for metrics and health checks. Empty disables " +
      "it. The default is port 9404, if it is free: on loopback, and on the hosts of the " +
      "listeners that need neither authentication nor ACLs. With a token, all listeners count."),
  "odradek.metrics.token.file": string(null, {},
    "File whose first line is a bearer token. Metrics requests must then send `Authorization: " +
      "Bearer <token>`; `/livez` and `/readyz` need no authentication."),
  "odradek.metrics.tls.file": string(null, {},
    "PEM file with a private key and certificate chain. Enables TLS for metrics and health " +
      "checks. The file is reloaded every minute."),
  "odradek.client.metrics.max.bytes": int(33_554_432, { min: 0 },
    "Memory for the metrics that clients push to this broker. One principal at one address can " +
      "use a sixteenth. 0 disables the client metrics APIs."),
  "odradek.console.listener": string(null,
    { validity: form("host:port, :port, or nothing", /^$|^(\[.+\]|[^:]*):\d{1,5}$/) },
    "Address, as host:port, at which this broker serves the web console. If it is unset, a node " +
      "without a configuration uses 127.0.0.1:9480 and others have no console. Empty disables it."),
  "odradek.console.security.listener": string(null, {},
    "Name of the broker listener whose users sign in to the console, and through which it " +
      "connects. If it is unset, the most secure listener is used, and SCRAM users connect " +
      "through the inter-broker listener if that has the same protocol and mechanism."),
  "odradek.console.tls.file": string(null, {},
    "PEM file with a private key and certificate chain. The console then uses HTTPS with this " +
      "certificate instead of the security listener's. It is reloaded when it changes."),
  "odradek.console.allow.insecure": boolean(false, {},
    "Lets the console listen, or have a public URL, beyond loopback without TLS or without " +
      "authentication."),
  "odradek.console.allowed.hosts": list([], {},
    "Host names under which browsers reach the console, besides localhost and the hosts of " +
      "this node's listeners. Requests for other names are rejected."),
  "odradek.console.public.url": string(null, {},
    "URL at which browsers reach the console through a reverse proxy, such as " +
      "`https://tools.example.com/kafka`. The proxy may keep or strip the path."),
  "odradek.console.trusted.proxies": list([], {},
    "IP addresses and CIDR networks of reverse proxies. The console accepts `X-Forwarded-For`, " +
      "`X-Forwarded-Host` and `X-Forwarded-Proto` only from these."),
  "odradek.console.oidc.issuer.url": string(null, {},
    "Issuer URL of an OpenID Connect provider, which enables single sign-on to the console. The " +
      "console's security listener must accept the provider's tokens with OAUTHBEARER."),
  "odradek.console.oidc.client.id": string(null, {},
    "Client id of the console at the provider. Its redirect URI is `odradek.console.public.url` " +
      "followed by `/oidc/callback`."),
  "odradek.console.oidc.client.secret": password(null, {},
    "Client secret of the console at the provider. Leave it unset for a public client."),
  "odradek.console.oidc.scopes": list(["openid", "profile"], {},
    "Scopes that the console requests. Many providers issue a refresh token only with " +
      "`offline_access`."),
  "odradek.console.oidc.parameters": list([], {},
    "Additional parameters of the authorization request, such as `audience=kafka`, " +
      "`resource=urn:kafka` or `prompt=consent`."),
  "odradek.console.oidc.token": string("access", { validity: oneOf(["access", "id"]) },
    "Token with which a console user authenticates to the brokers. Use `id` if the provider's " +
      "access tokens are not JWTs; its audience is the client id."),
  "odradek.console.read.only": boolean(false, {},
    "Makes the console reject every change, whatever the user's ACLs allow."),
  "odradek.schema.registry.listener": string(null,
    { validity: form("host:port, :port, or nothing", /^$|^(\[.+\]|[^:]*):\d{1,5}$/) },
    "Address, as host:port, at which this broker serves the schema registry, usually on port " +
      "8081. If it is unset or empty, the registry is disabled."),
  "odradek.schema.registry.security.listener": string(null, {},
    "The broker listener whose users, TLS settings and principal mapping the schema registry " +
      "uses. Defaults to a listener with SASL if there is one, and otherwise to one with TLS."),
  "odradek.schema.registry.tls.file": string(null, {},
    "PEM file with a private key and certificate chain. The schema registry then uses HTTPS " +
      "with this certificate instead of the security listener's. It is reloaded when it changes."),
  "odradek.schema.registry.max.bytes": long(134_217_728, { min: 1 },
    "Estimated memory of all schema versions above which new ones are rejected. Every broker " +
      "with a registry holds them all, so keep it below a sixth of a broker's memory."),
  "odradek.schema.registry.topic.replication.factor": int(3, { min: 1, max: 32_767 },
    "Replication factor of `_schemas`. If it is unset, a smaller cluster starts with fewer " +
      "replicas and adds more as brokers join."),
  "odradek.schema.registry.topic.min.isr": int(2, { min: 1 },
    "The min.insync.replicas of `_schemas`. If it is unset, it applies once the topic has all " +
      "its replicas."),
  "odradek.schema.registry.topic.segment.bytes": int(104_857_600, { min: 1_048_576 },
    "Segment size, in bytes, with which `_schemas` is created."),
  "odradek.state.listener": list([], { entries: "not empty" },
    "Addresses, as host:port, that serve the node's state to the Strimzi operator: " +
      "`/v1/broker-state`, `/v1/ready` and `/livez`. They use the TLS and client authentication " +
      "settings of the controller listener; loopback addresses such as 127.0.0.1 use neither."),
  "odradek.allow.placeholder.credentials": boolean(false, {},
    "Whether a password or a JAAS option may look like a variable that was not substituted, such " +
      "as `$NAME`. Commands read this key from `--command-config` too."),
  "odradek.report.heap.enable": boolean(false, {},
    "Whether `odradek report --heap` may take heap snapshots, which contain the node's passwords " +
      "and private keys."),
  "odradek.ssl.strict.reload": boolean(true, {},
    "Whether a running node rejects a new certificate that is expired or not yet valid, new " +
      "TLS material with which it could not connect to nodes that still have the old one, and " +
      "dynamic TLS configs for a missing listener or that their node cannot validate."),
  "odradek.fsync": string("always",
    { validity: form("always or kafka", /^(always|kafka)$/) },
    "When records are flushed to disk (fsync). always: before a replica confirms them, with one " +
      "sync for all partitions of a reactor; kafka: only as `log.flush.*` requires, so that a " +
      "power loss can take acknowledged records."),
  "odradek.disk.reserve.bytes": long(null, { min: 0 },
    "The free space of a log directory's volume below which produced records are rejected, so " +
      "that metadata, offset commits and retention can still write. The default is 1 % of the " +
      "volume, between 64 MiB and 1 GiB, but at most an eighth of it. 0 disables the reserve."),
  "odradek.resolve.hanging.transactions": boolean(true, {},
    "Whether leaders commit or abort hanging transactions, which their coordinators have " +
      "completed or lost."),
  "odradek.scrub.interval.ms": long(604_800_000, { min: 1000, scope: "both" },
    "The interval, in ms, at which the scrubber verifies the CRCs and indexes of each closed " +
      "segment."),
  "odradek.scrub.bytes.per.second": long(16_777_216, { min: 0, scope: "both" },
    "Maximum read rate of the scrubber, in bytes per second per broker; 0 disables scrubbing."),
  "odradek.early.fencing": boolean(true, {},
    "Whether the controller fences a broker as soon as nothing listens at its address, without " +
      "waiting for the session timeout."),
  "odradek.stall.timeout.ms": int(30_000, { min: 3000 },
    "Time, in ms, without any progress after which a log directory is taken offline, or the " +
      "node fails its liveness check."),
  "odradek.quorum.abandon.partitions": boolean(false, {},
    "Whether a controller that has partitions but no metadata log may start a new cluster, or " +
      "vote for one. Its partitions are then renamed to -stray. Set it for one start only."),
  "odradek.quorum.accept.voters": list([], { entries: "not empty" },
    "The ids of the voters with which a controller of a static quorum may start, although the " +
      "former voters could still form a quorum without them."),
  "odradek.quorum.wait.for.voters": boolean(true, {},
    "Whether a controller whose metadata log was restored or lost waits for all other voters " +
      "before it votes."),
  "odradek.group.lag.metrics": boolean(true, {},
    "Whether metrics include the consumer lag of each group."),
  "odradek.connection.queued.max.request.bytes": int(16_777_216, { min: 1 },
    "Bytes of in-flight requests at which a node stops reading from a connection. " +
      "An eighth of it may wait to be written to a log."),
  "odradek.connection.queued.max.response.bytes": int(65_536, { min: 1024 },
    "Bytes of unread responses at which a node stops processing a connection's requests."),
  "odradek.connection.stalled.max.ms": long(600_000, { min: 1 },
    "Time, in ms, after which a connection is closed if its client reads no responses. " +
      "It is closed after a few seconds if it holds memory that other clients need."),
  "odradek.audit.log.dir": string(null, {},
    "Directory for numbered JSON audit files, outside the log directories. Without it, changes " +
      "are recorded only in the server log."),
  "odradek.audit.log.file.bytes": long(104_857_600, { min: 1024 },
    "Size, in bytes, after which the next audit file is started."),
  "odradek.audit.log.max.files": int(10, { min: 2 },
    "Number of audit files that a node keeps. It deletes the oldest."),
  "odradek.log.format": string(null, { oneOf: ["json", "text"] },
    "Format of the server log. Defaults to text on a terminal and json otherwise."),
  "odradek.log.levels.file": string(null, {},
    "Log4j 2 properties file that sets log levels: `rootLogger.level`, and `logger.<id>.level` " +
      "with `logger.<id>.name`. It is reloaded when it changes."),
});
