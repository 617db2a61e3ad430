// What commands do with each property of Kafka's producer and consumer. A property that changes
// what is read, written or committed is honoured or rejected; only the others are ignored.

import { CODECS } from "@odradek/protocol/records/compression";
import {
  acks,
  assignors,
  boolean,
  count,
  offsetReset,
  oneOf,
  partitioner,
  string,
  type ValueType,
} from "./values.ts";

/** "connection" applies to every command, also to those that neither produce nor consume. */
export type ClientKind = "connection" | "producer" | "consumer";

export type Treatment =
  | { readonly treatment: "honoured"; readonly type: ValueType<unknown>; readonly note: string }
  | { readonly treatment: "ignored"; readonly note: string }
  /** An empty value, or "false", is the default and passes. */
  | { readonly treatment: "rejected"; readonly note: string };

function honoured<T>(type: ValueType<T>, note = "") {
  return { treatment: "honoured", type, note } as const;
}

const ignored = (note: string): Treatment => ({ treatment: "ignored", note });
const rejected = (note: string): Treatment => ({ treatment: "rejected", note });

const TUNING = ignored("tuning");
const METRICS = ignored("commands report no client metrics");
const BYTES = ignored("commands transfer bytes, as Kafka's tools do");
const INTERCEPTORS = rejected("commands cannot load Java classes");

/** `ssl.*`, `sasl.*` and `security.*` are parsed with the node's parser: see flags/security.ts. */
const CONNECTION = {
  "bootstrap.resolve.timeout.ms": TUNING,
  "bootstrap.servers": honoured(string),
  "client.dns.lookup": TUNING,
  "client.id": honoured(string),
  "config.providers": honoured(string),
  "connections.max.idle.ms": TUNING,
  "default.api.timeout.ms": honoured(count),
  "enable.metrics.push": METRICS,
  "metadata.cluster.check.enable": honoured(boolean),
  "metadata.max.age.ms": honoured(count),
  "metadata.recovery.rebootstrap.trigger.ms": TUNING,
  "metadata.recovery.strategy": TUNING,
  "metric.reporters": METRICS,
  "metrics.num.samples": METRICS,
  "metrics.recording.level": METRICS,
  "metrics.sample.window.ms": METRICS,
  "receive.buffer.bytes": TUNING,
  "reconnect.backoff.max.ms": TUNING,
  "reconnect.backoff.ms": TUNING,
  "request.timeout.ms": honoured(count),
  "retry.backoff.max.ms": TUNING,
  "retry.backoff.ms": TUNING,
  "send.buffer.bytes": TUNING,
  "socket.connection.setup.timeout.max.ms": TUNING,
  "socket.connection.setup.timeout.ms": TUNING,
};

const PRODUCER = {
  acks: honoured(acks),
  "batch.size": honoured(count),
  "buffer.memory": honoured(count),
  "client.rack": TUNING,
  "compression.gzip.level": TUNING,
  "compression.lz4.level": TUNING,
  "compression.type": honoured(oneOf(...CODECS)),
  "compression.zstd.level": TUNING,
  "delivery.timeout.ms": honoured(count),
  "enable.idempotence": honoured(boolean, "`true` needs `acks=all`"),
  "interceptor.classes": INTERCEPTORS,
  "key.serializer": BYTES,
  "linger.ms": honoured(count),
  "max.block.ms": honoured(count),
  "max.in.flight.requests.per.connection": ignored("tuning; retries never reorder records"),
  "max.request.size": honoured(count, "if it is set, `produce` fails a larger record"),
  "metadata.max.idle.ms": TUNING,
  "partitioner.adaptive.partitioning.enable": TUNING,
  "partitioner.availability.timeout.ms": TUNING,
  "partitioner.class": honoured(partitioner, "`RoundRobinPartitioner`; other classes are rejected"),
  "partitioner.ignore.keys": honoured(boolean),
  "partitioner.rack.aware": TUNING,
  retries: honoured(
    count,
    "only `delivery.timeout.ms` ends retries; 0 is rejected if a retry could duplicate a record",
  ),
  "transaction.timeout.ms": honoured(count),
  "transaction.two.phase.commit.enable": rejected("commands do not use two-phase commit"),
  "transactional.id": honoured(string, "by `perf produce`; other commands reject it"),
  "value.serializer": BYTES,
};

const CONSUMER = {
  "allow.auto.create.topics": honoured(boolean, "the default is `false`"),
  "auto.commit.interval.ms": honoured(count),
  "auto.offset.reset": honoured(offsetReset, "with `--partition`, only for an invalid `--offset`"),
  "check.crcs": ignored("checksums are always verified"),
  "client.rack": honoured(string),
  "enable.auto.commit": honoured(boolean),
  "exclude.internal.topics": honoured(boolean, "`false` is rejected with `--include`"),
  "fetch.max.bytes": honoured(count),
  "fetch.max.wait.ms": honoured(count),
  "fetch.min.bytes": honoured(count),
  "group.id": honoured(string),
  "group.instance.id": honoured(string),
  "group.protocol": honoured(oneOf("classic", "consumer"), "`consumer` selects KIP-848"),
  "group.remote.assignor": honoured(string),
  "heartbeat.interval.ms": honoured(count),
  "interceptor.classes": INTERCEPTORS,
  "isolation.level": honoured(oneOf("read_uncommitted", "read_committed")),
  "key.deserializer": BYTES,
  "max.partition.fetch.bytes": honoured(count),
  "max.poll.interval.ms": honoured(count),
  "max.poll.records": TUNING,
  "partition.assignment.strategy": honoured(assignors, "Kafka's assignors; others are rejected"),
  "session.timeout.ms": honoured(count),
  "share.acknowledgement.mode": ignored("`share-consume` acknowledges each record that it prints"),
  "share.acquire.mode": TUNING,
  "value.deserializer": BYTES,
};

export const CLIENT_PROPERTIES = {
  connection: CONNECTION,
  producer: PRODUCER,
  consumer: CONSUMER,
} satisfies Record<ClientKind, Record<string, Treatment>>;
