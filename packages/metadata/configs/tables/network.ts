// Listeners, connections, requests on their way, and the threads that Kafka would use for them.

import { INT_MAX, int, list, long, string, table } from "../definition.ts";

export const NETWORK = table({
  // Listeners.
  "listeners": list(["PLAINTEXT://:9092"],
    { importance: "high", scope: "per-broker", applies: "never" },
    "Addresses to listen on, as NAME://host:port. An empty host binds all interfaces."),
  "advertised.listeners": list(null, { importance: "high" },
    "Addresses that clients and other nodes use to connect to this node. Defaults to listeners."),
  "listener.security.protocol.map": string(
    "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT",
    { importance: "low", scope: "per-broker", applies: "never" },
    "The security protocol of each listener, as NAME:PROTOCOL."),
  "inter.broker.listener.name": string(null, {},
    "Listener for inter-broker traffic, such as replication."),
  "security.inter.broker.protocol": string("PLAINTEXT",
    { oneOf: ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"] },
    "Security protocol for inter-broker traffic. Cannot be combined with " +
      "inter.broker.listener.name."),
  "early.start.listeners": list(null, { importance: "high" },
    "Listeners that open before ACLs are loaded. The list must include all controller listeners."),

  // Sockets and connections.
  "socket.request.max.bytes": int(104_857_600, { min: 1, importance: "high" },
    "Maximum request size, in bytes."),
  "socket.send.buffer.bytes": int(102_400, { importance: "high", noEffect: true },
    "Socket send buffer, in bytes; the kernel sizes it."),
  "socket.receive.buffer.bytes": int(102_400, { importance: "high", noEffect: true },
    "Socket receive buffer, in bytes; the kernel sizes it."),
  "socket.listen.backlog.size": int(50, { min: 1 },
    "Maximum number of connections that wait to be accepted. If unset, the kernel's limit " +
      "applies."),
  "socket.connection.setup.timeout.ms": long(10_000, {},
    "Timeout, in ms, of the first attempt to connect to another node."),
  "socket.connection.setup.timeout.max.ms": long(30_000, {},
    "Maximum connection timeout, in ms, after repeated attempts."),
  "connections.max.idle.ms": long(600_000, {},
    "Idle time, in ms, after which a connection is closed; negative: never."),
  "connection.failed.authentication.delay.ms": int(100, { min: 0, importance: "low" },
    "Delay, in ms, before a connection is closed after failed authentication. It slows down " +
      "password guessing."),
  "max.connections": int(INT_MAX, { min: 0, scope: "both" },
    "Maximum number of connections to the broker, or to one listener if the key has a listener " +
      "prefix."),
  "max.connections.per.ip": int(INT_MAX, { min: 0, scope: "both" },
    "Maximum number of connections from one IP address."),
  "max.connections.per.ip.overrides": string("", { scope: "both" },
    "Connection limits for specific addresses or hosts, as comma-separated host:count pairs."),
  "max.connection.creation.rate": int(INT_MAX, { min: 0, scope: "both" },
    "Maximum new connections per second to the broker, or to one listener if the key has a " +
      "listener prefix."),

  // Requests.
  "request.timeout.ms": int(30_000, { importance: "high" },
    "Timeout, in ms, of a request to another node."),
  "queued.max.requests": int(500, { min: 1, importance: "high", noEffect: true },
    "Number of queued requests at which the node stops reading from sockets."),
  "queued.max.request.bytes": long(-1, {},
    "Memory, in bytes, for requests. A large request stays in its socket until it fits. " +
      "If set, it also caps the separate memory for responses. " +
      "-1: a part of the node's memory; see docs/deploy/production.md."),
  "fetch.max.bytes": int(57_671_680, { min: 1024 }, "Maximum size, in bytes, of a fetch response."),
  "max.incremental.fetch.session.cache.slots": int(1000, { min: 0 },
    "Maximum number of incremental fetch sessions of consumers. Followers have eight times as " +
      "many slots of their own."),
  "max.request.partition.size.limit": int(2000, { min: 1 },
    "Maximum number of partitions in a DescribeTopicPartitions response."),
  "controller.socket.timeout.ms": int(30_000, { noEffect: true },
    "Controller timeout of ZooKeeper-based Kafka."),

  // Threads.
  "num.network.threads": int(3, { min: 1, importance: "high", scope: "both", noEffect: true },
    "Network threads; use odradek.reactors instead."),
  "num.io.threads": int(8, { min: 1, importance: "high", scope: "both", noEffect: true },
    "Request handler threads; use odradek.reactors instead."),
  "background.threads": int(10, { min: 1, importance: "high", scope: "both", noEffect: true },
    "Threads for background work."),

  // Caches of waiting requests.
  "fetch.purgatory.purge.interval.requests": int(1000, { noEffect: true },
    "Purge interval of the purgatory; completed operations are removed immediately."),
  "producer.purgatory.purge.interval.requests": int(1000, { noEffect: true },
    "Purge interval of the purgatory; completed operations are removed immediately."),
  "delete.records.purgatory.purge.interval.requests": int(1, { noEffect: true },
    "Purge interval of the purgatory; completed operations are removed immediately."),
  "share.fetch.purgatory.purge.interval.requests": int(1000, { noEffect: true },
    "Purge interval of the purgatory; completed operations are removed immediately."),
});
