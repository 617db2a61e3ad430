// Keys of Kafka that are ignored here, so that files written for Kafka can be used as they are; and
// keys that are refused, since ignoring them would break a promise.

import { matchesAny } from "./key_pattern.ts";

/** Keys that are ignored, with a line in the log at level debug. `*` stands for any text. */
export const IGNORED: readonly string[] = [
  // Of the times of ZooKeeper and of older formats.
  "zookeeper.*",
  "inter.broker.protocol.version",
  "log.message.format.version",
  "message.format.version",
  "log.message.downconversion.enable",
  "message.downconversion.enable",
  "log.message.timestamp.difference.max.ms",
  "port",
  "host.name",
  "advertised.port",
  "advertised.host.name",
  "broker.id.generation.enable",
  "reserved.broker.max.id",
  "control.plane.listener.name",
  "offsets.commit.required.acks",
  "controlled.shutdown.max.retries",
  "controlled.shutdown.retry.backoff.ms",
  "controller.socket.timeout.ms",
  "leader.imbalance.per.broker.percentage",
  "*.purgatory.purge.interval.requests",
  // Measuring, which is done in another way.
  "metrics.*",
  "kafka.metrics.*",
  "auto.include.jmx.reporter",
  "prometheus.metrics.reporter.*",
  "cruise.control.metrics.*",
  "confluent.*",
  // Java classes.
  "client.quota.callback.class",
  "principal.builder.class",
  "security.providers",
  "ssl.provider",
  "ssl.engine.factory.class",
  "ssl.*manager.algorithm",
  // Kerberos tickets are renewed without kinit, at half of their lifetime.
  "sasl.kerberos.kinit.cmd",
  "sasl.kerberos.min.time.before.relogin",
  "sasl.kerberos.ticket.renew.*",
  // The fine points of the coordinator of share groups.
  "share.coordinator.threads",
  "share.coordinator.cached.buffer.max.bytes",
];

/** Keys that are ignored, whatever their values, unless tiered storage is enabled. */
export function isTieringKey(name: string): boolean {
  return matchesAny(["remote.log.*", "rsm.config.*", "rlmm.config.*"], name);
}

export function isIgnored(name: string): boolean {
  return matchesAny(IGNORED, name);
}

/**
 * Keys that Kafka removed in 3.0, with their successors. A node that has only the old ones would
 * not listen at the addresses that its clients use.
 */
export const SUCCESSORS: ReadonlyMap<string, string> = new Map([
  ["port", "listeners"],
  ["host.name", "listeners"],
  ["advertised.port", "advertised.listeners"],
  ["advertised.host.name", "advertised.listeners"],
]);

interface RefusedKey {
  readonly name: string;
  readonly refuses: (text: string) => boolean;
  readonly reason: string;
  readonly remedy: string;
}

const DEFAULT_PRINCIPALS =
  "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder";

const TOKEN_VALIDATORS = ["DefaultJwtValidator", "BrokerJwtValidator"].map(
  (name) => `org.apache.kafka.common.security.oauthbearer.${name}`,
);

const isSet = (text: string): boolean => text.trim() !== "";

/** Keys of parts that will not be built, and that a node must not ignore. */
export const REFUSED: readonly RefusedKey[] = [
  {
    name: "create.topic.policy.class.name",
    refuses: isSet,
    reason: "Java classes cannot be loaded, so the policy would not be applied",
    remedy: "remove the key, and use odradek.topic.policies",
  },
  {
    name: "alter.config.policy.class.name",
    refuses: isSet,
    reason: "Java classes cannot be loaded, so the policy would not be applied",
    remedy: "remove the key, and use odradek.topic.policies",
  },
  {
    name: "principal.builder.class",
    refuses: (text) => isSet(text) && text.trim() !== DEFAULT_PRINCIPALS,
    reason: "Java classes cannot be loaded, so client principals would not match the ACLs",
    remedy: "remove the key; ssl.principal.mapping.rules can shorten the names in certificates",
  },
  {
    name: "sasl.login.class",
    refuses: isSet,
    reason: "Java classes cannot be loaded, so its authentication logic would not run",
    remedy: "remove the key, and set the credentials in sasl.jaas.config",
  },
  {
    name: "sasl.oauthbearer.jwt.validator.class",
    refuses: (text) => isSet(text) && !TOKEN_VALIDATORS.includes(text.trim()),
    reason: "Java classes cannot be loaded, so its token validation would not run",
    remedy: "remove the key, and use sasl.oauthbearer.jwks.endpoint.url",
  },
  {
    name: "ssl.engine.factory.class",
    refuses: isSet,
    reason: "Java classes cannot be loaded, so its TLS setup would not apply",
    remedy: "remove the key, and use ssl.keystore.location and ssl.truststore.location",
  },
  {
    name: "client.quota.callback.class",
    refuses: isSet,
    reason: "Java classes cannot be loaded, so its quotas would not apply",
    remedy: "remove the key (Strimzi: spec.kafka.quotas), and set quotas with odradek configs",
  },
  {
    name: "delegation.token.master.key",
    refuses: isSet,
    reason: "Kafka 4 has renamed the key, so delegation tokens would be disabled",
    remedy: "write delegation.token.secret.key instead",
  },
];
