// The current or planned replicas of partitions, in the JSON of Kafka's tool; log_dirs is optional:
//   {"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1],"log_dirs":["any"]}]}

import type { TopicPartition } from "@odradek/base";
import { type JsonValue, readJson } from "../input/json_file.ts";
import { checkVersion, readPartitionList, readTopicPartition } from "../input/partition_list.ts";
import type { Terminal } from "../terminal.ts";

export interface PlacedPartition extends TopicPartition {
  /** The preferred leader first. */
  readonly replicas: readonly number[];
}

export interface Placement extends PlacedPartition {
  /** By replica: a path, or `ANY`. */
  readonly logDirs: readonly string[];
}

/** The broker chooses the directory. */
export const ANY = "any";

export function nameOf({ topic, partition }: Pick<Placement, "topic" | "partition">): string {
  return `${topic}-${partition}`;
}

export function byName(a: PlacedPartition, b: PlacedPartition): number {
  return a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1;
}

export function placementsJson(placements: readonly Placement[]) {
  return {
    version: 1,
    partitions: placements.toSorted(byName).map(({ topic, partition, replicas, logDirs }) => ({
      topic,
      partition,
      replicas,
      log_dirs: logDirs,
    })),
  };
}

/**
 * Reads a plan, or the proposal in the output of `--generate --json`. Throws Fault "configuration"
 * for an invalid file.
 */
export async function readPlacements(
  path: string,
  terminal: Pick<Terminal, "remark">,
): Promise<Placement[]> {
  const document = await readJson(path);
  const plan = document.field("proposed").optional ?? document;
  checkVersion(plan);
  const placements = readPartitionList(plan, readPlacement);
  plan.checkUnreadFields(terminal);
  return placements;
}

function readPlacement(entry: JsonValue): Placement {
  const partition = readTopicPartition(entry);
  const brokers = entry.field("replicas");
  const replicas = brokers.map((id) => id.integer({ min: 0 }));
  if (replicas.length === 0) brokers.reject("at least one broker id");
  if (new Set(replicas).size < replicas.length) brokers.reject("each broker at most once");
  const dirs = entry.field("log_dirs");
  const logDirs = dirs.optional?.map((dir) => dir.string()) ?? replicas.map(() => ANY);
  if (logDirs.length !== replicas.length) dirs.reject(`a path or "${ANY}" for each replica`);
  return { ...partition, replicas, logDirs };
}

/** The topics of `--topics-to-move-json-file`. */
export async function readTopics(
  path: string,
  terminal: Pick<Terminal, "remark">,
): Promise<string[]> {
  const document = await readJson(path);
  const topics = document.field("topics");
  const names = topics.map((entry) => entry.field("topic").topicName());
  document.checkUnreadFields(terminal);
  return names.length > 0 ? [...new Set(names)] : topics.reject("at least one topic");
}
