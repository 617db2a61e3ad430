// The configuration of a broker in a test: Kafka's, but for what only costs time where there is one
// broker, few clients and nothing to lose.

import { Fault } from "@odradek/base";
import { type NodeConfig, readNodeConfig } from "@odradek/metadata/configs/mod";
import type { BrokerConfig } from "./broker_options.ts";
import type { ListenerSecurity } from "./security/listener_security.ts";
import { INTERNAL_PORT } from "./test_transport.ts";

const HOURS = 3_600_000;

/** What a test may set otherwise. */
const DEFAULTS: BrokerConfig = {
  // The files are in memory, where a journal would only be a second copy.
  "odradek.fsync": "kafka",
  // Each partition takes time at the start, and no coordinator has many groups.
  "offsets.topic.num.partitions": 1,
  "transaction.state.log.num.partitions": 1,
  "share.coordinator.state.topic.num.partitions": 1,
  // A member that is alone need not wait for others.
  "group.initial.rebalance.delay.ms": 0,
  "group.share.assignment.interval.ms": 0,
  // No other node could take over, and a clock that passes hours has less to do.
  "broker.heartbeat.interval.ms": HOURS,
  "broker.session.timeout.ms": 24 * HOURS,
  "metadata.max.idle.interval.ms": 0,
  "replica.high.watermark.checkpoint.interval.ms": HOURS,
  "controlled.shutdown.enable": false,
  // A client that is silent while hours pass at once has not left.
  "connections.max.idle.ms": -1,
};

/** What belongs to the broker itself. */
const OWN = /^(process\.roles|(node|broker)\.id|(advertised\.)?listeners|(metadata\.)?log\.dirs?)$/;

/** Throws Fault "configuration", with the remedy, for a key or value that a node would not take. */
export function readSettings(
  port: number,
  config: BrokerConfig,
  security: ListenerSecurity,
): NodeConfig {
  const own = Object.keys(config).find((key) => OWN.test(key));
  if (own !== undefined) {
    throw new Fault("configuration", `Cannot set ${own}: the test broker manages this key`);
  }
  const { protocol } = security;
  const isSecured = protocol !== "PLAINTEXT";
  const internal = isSecured ? `PLAINTEXT://127.0.0.1:${INTERNAL_PORT},` : "";
  const map = `${protocol}:${protocol},PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT`;
  const all: BrokerConfig = {
    ...DEFAULTS,
    ...(isSecured && { "listener.security.protocol.map": map }),
    ...security.config,
    ...config,
    listeners: `${protocol}://127.0.0.1:${port},${internal}CONTROLLER://127.0.0.1:1`,
    "log.dirs": "/data",
  };
  const { node, warnings } = readNodeConfig({
    environment: {},
    overrides: Object.entries(all).map(([key, value]) => `${key}=${value}`),
    overridesName: "config",
  });
  const unknown = warnings.find((warning) => warning.startsWith("Unknown key"));
  if (unknown !== undefined) throw new Fault("configuration", unknown);
  return node;
}
