// Builds the facts of a migration for tests of its pure checks.

import { freshLevels } from "@odradek/metadata/features";
import { HEALTHY } from "../diagnosis/testing/healthy.ts";
import type { MigrationFacts, NodeFile } from "../migrate/facts.ts";
import type { InspectedNode, NodeDetails } from "../migrate/nodes.ts";
import { partitionWith, snapshotWith } from "./snapshots.ts";

type Configs = Readonly<Record<string, string>>;

export interface NodeFields extends Partial<Omit<InspectedNode, "details">> {
  /** Added to a valid static configuration. */
  readonly configs?: Configs;
  readonly details?: Partial<NodeDetails>;
}

/** Version 0 to 99 of every API. */
const ALL_VERSIONS = new Map(Array.from({ length: 100 }, (_, key) => [key, [0, 99] as const]));

function settingsOf(id: number, configs: Configs): [string, string][] {
  return Object.entries({
    "process.roles": "broker,controller",
    "node.id": `${id}`,
    listeners: `PLAINTEXT://broker-${id}:9092,CONTROLLER://broker-${id}:9093`,
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.bootstrap.servers": "broker-1:9093",
    "log.dirs": "/data",
    ...configs,
  });
}

/** By default a combined node of Kafka 4.4. Node 1 is the active controller. */
export function nodeWith(id: number, { configs = {}, ...fields }: NodeFields = {}): InspectedNode {
  const { software = "kafka", details, ...rest } = fields;
  const node: InspectedNode = {
    id,
    roles: ["broker", "controller"],
    isActiveController: id === 1,
    software,
    kafkaRelease: software === "kafka" ? "4.4" : null,
    ...rest,
  };
  if (software === null) return node;
  const staticConfigs = new Map(settingsOf(id, configs));
  const empty = { dynamicConfigs: new Map(), defaultConfigs: new Map(), hiddenKeys: [] };
  const defaults = { listener: "broker", versions: ALL_VERSIONS, staticConfigs, ...empty } as const;
  return { ...node, details: { ...defaults, ...details } };
}

export function fileWith(id: number, configs: Configs = {}): NodeFile {
  const lines = settingsOf(id, configs).map(([name, value]) => `${name}=${value}`);
  const path = `node-${id}.properties`;
  const file = { properties: lines.join("\n"), propertiesName: path };
  return { path, sources: { ...file, environment: {}, overrides: [] } };
}

/** By default three healthy Kafka nodes with one partition. */
export function factsWith(fields: Partial<MigrationFacts> = {}): MigrationFacts {
  return {
    snapshot: snapshotWith({ partitions: [partitionWith([1, 2, 3])] }),
    health: HEALTHY,
    features: freshLevels(),
    nodes: [1, 2, 3].map((id) => nodeWith(id)),
    topicConfigs: new Map(),
    groupConfigs: new Map(),
    extensionState: [],
    files: [],
    ...fields,
  };
}
