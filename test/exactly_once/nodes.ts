// Three nodes that can be killed one by one: ours, or Apache Kafka's.

import { KafkaNodes } from "../measure/rolling/kafka_nodes.ts";
import { ThreeNodes } from "../integration/three_nodes.ts";

export interface KillableNodes extends AsyncDisposable {
  /** For what belongs to the run. It goes with the nodes. */
  readonly folder: string;
  readonly addresses: string;
  kill(id: number): Promise<void>;
  /** Resolves when it is ready. */
  restart(id: number): Promise<void>;
}

export interface NodesOptions {
  /** The reference's script. */
  readonly peer: string;
  readonly isKafka: boolean;
  readonly reactors: string;
  /** Additional broker configuration, as `key=value`. */
  readonly settings?: readonly string[];
}

export const SETTINGS: readonly string[] = [
  "min.insync.replicas=2",
  "default.replication.factor=3",
  "offsets.topic.replication.factor=3",
  "transaction.state.log.replication.factor=3",
  "transaction.state.log.min.isr=2",
  "group.initial.rebalance.delay.ms=0",
  "group.streams.num.standby.replicas=1",
  "group.streams.min.session.timeout.ms=10000",
  "group.streams.session.timeout.ms=10000",
  "group.streams.min.heartbeat.interval.ms=1000",
  "group.streams.heartbeat.interval.ms=1000",
];

export async function startNodes({
  peer,
  isKafka,
  reactors,
  settings = [],
}: NodesOptions): Promise<KillableNodes> {
  const all = [...SETTINGS, ...settings];
  if (isKafka) return await KafkaNodes.start(peer, all);
  return await ThreeNodes.start({ overrides: [...all, `odradek.reactors=${reactors}`] });
}
