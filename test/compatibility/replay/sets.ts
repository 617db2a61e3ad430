// Groups the scenarios by the broker that they need. Those of a set run in order on one broker.

import { globSync } from "node:fs";
import { join } from "node:path";

export interface ScenarioSet {
  /** The folder of its recordings. */
  readonly name: string;
  /** Default: all scenarios in the folder `name`. */
  readonly glob?: string;
  readonly config: readonly string[];
  /** A statement that runs before each scenario. */
  readonly setup?: string;
  /** Whether tests need a process, for its listeners and default configuration. */
  readonly needsProcess?: boolean;
  readonly isSecure?: boolean;
  /** Kafka tiers to a folder. Odradek needs MinIO, because its folder store allows no follower. */
  readonly isTiered?: boolean;
}

export const SCENARIO_FOLDER: string = join(import.meta.dirname, "../scenarios");

const GENERAL = [
  "num.partitions=2",
  "min.insync.replicas=1",
  "offsets.topic.num.partitions=3",
  "transaction.state.log.num.partitions=3",
  "share.coordinator.state.topic.num.partitions=1",
  "group.initial.rebalance.delay.ms=0",
  "group.min.session.timeout.ms=1000",
  "group.consumer.min.heartbeat.interval.ms=100",
  "group.consumer.min.session.timeout.ms=1000",
  // Kafka's default, which the embedded broker would otherwise replace.
  "group.share.assignment.interval.ms=1000",
];

export const SETS: readonly ScenarioSet[] = [
  // core/controller expects the first epoch, and core/configs makes Kafka's controller resign.
  ...["core/controller", "core/!(controller)"].map((glob) => ({
    name: "core",
    glob,
    config: GENERAL,
    needsProcess: true,
  })),
  ...["groups", "streams", "transactions"].map((name) => ({ name, config: GENERAL })),
  ...[1, 0].map((level) => ({
    name: `transactions_v${level}`,
    glob: "transactions/*",
    config: GENERAL,
    setup: `setFeature transaction.version ${level} 2 ${level || null}`,
  })),
  {
    name: "security",
    config: GENERAL,
    // ACLs for networks need the metadata version of Kafka 4.4.
    setup: "setFeature metadata.version 33 1 33",
    needsProcess: true,
    isSecure: true,
  },
  {
    name: "tiered",
    // With the default wait, a busy machine returns empty responses.
    config: [...GENERAL, "remote.fetch.max.wait.ms=10000"],
    needsProcess: true,
    isTiered: true,
  },
  {
    name: "share",
    glob: "share/!(configs)",
    config: [
      ...GENERAL,
      "group.share.min.record.lock.duration.ms=1000",
      "group.share.min.session.timeout.ms=1000",
      "group.share.min.heartbeat.interval.ms=100",
      "log.cleaner.backoff.ms=500",
    ],
  },
  {
    name: "share",
    glob: "share/configs",
    config: [
      ...GENERAL,
      "group.share.max.size=2",
      "group.share.max.share.sessions=2",
      "share.coordinator.state.topic.prune.interval.ms=2000",
    ],
  },
];

/** Paths without the suffix, such as `core/fetch`. */
export function scenariosOf({ name, glob = `${name}/*` }: ScenarioSet): string[] {
  const files = globSync(`${glob}.scn`, { cwd: SCENARIO_FOLDER, exclude: ["*/prelude.scn"] });
  return files.map((file) => file.replace(".scn", "")).sort();
}
