// Idempotent producers of numbered records, and optionally a consumer group that reads and commits.

import type { NewTopic } from "@odradek/client";
import { type LoadOptions, NumberedLoad } from "../../harness/load.ts";
import { ConsumerGroup, type GroupOptions } from "./group.ts";
import { advance, readBack } from "./read_back.ts";
import type { ActiveWorkload, Load, Workload } from "./workload.ts";

export interface NumberedOptions {
  readonly topic: NewTopic;
  /** Begins each value and each client's name. Default: the topic's name. */
  readonly name?: string;
  /** Default: 1. */
  readonly producers?: number;
  /** Per producer, with keys. Default: as fast as possible, to each partition in turn. */
  readonly recordsPerSecond?: number;
  /** Default: 200. */
  readonly valueBytes?: number;
  readonly producer?: LoadOptions["producer"];
  readonly group?: GroupOptions;
  /** Default: "application". */
  readonly endpoint?: "application" | "operator";
  /** Default: `REQUEST_MS_MAX`. */
  readonly requestTimeoutMs?: number;
  readonly onAcknowledged?: (partition: number) => void;
}

/** A paused node never responds, so the clients time out early. */
const REQUEST_MS_MAX = 5000;

export function numbered(options: NumberedOptions): Workload {
  const { topic, name = topic.name } = options;
  return { name, topics: [topic], start: (load) => start(load, { ...options, name }) };
}

function start(load: Load, options: NumberedOptions & { readonly name: string }): ActiveWorkload {
  const { name, topic, recordsPerSecond, valueBytes = 200 } = options;
  const { requestTimeoutMs = REQUEST_MS_MAX } = options;
  const { history, timeline } = load.run;
  const { addresses, options: access } = load.site[options.endpoint ?? "application"];
  const connection = { ...access, requestTimeoutMs };
  /** By partition: the offset after the last acknowledged record. */
  const ends = new Map<number, number>();
  const writing: LoadOptions = {
    topic: topic.name,
    ...(recordsPerSecond ? { recordsPerSecond } : { partitions: topic.partitions ?? 1 }),
    valueBytes,
    connection,
    producer: { replicationTimeoutMs: requestTimeoutMs, ...options.producer },
    history,
    timeline: {
      acknowledged(dueAt, partition, offset) {
        timeline.acknowledged(dueAt, partition);
        advance(ends, partition, offset + 1);
        options.onAcknowledged?.(partition);
      },
      failed: (operation, error) => timeline.failed(operation, error),
    },
  };
  const producers = Array.from(
    { length: options.producers ?? 1 },
    (_, i) => new NumberedLoad(addresses, { ...writing, name: `${name}.${i + 1}` }),
  );
  const endpoint = { addresses, options: connection };
  const group =
    options.group && new ConsumerGroup(load, { ...options.group, name, endpoint, topic });
  const finish = async (): Promise<void> => {
    await Promise.all([load.wait(), group?.replaceMembers()]);
    await Promise.all(producers.map((producer) => producer.stop()));
    await group?.finish(ends);
  };
  return {
    finished: finish(),
    progress: () => producers.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
    checkpoint() {
      const [required, verifyOffsets] = [new Map(ends), group?.checkpoint()];
      return async (cluster, reader) => {
        const count = await readBack(cluster, {
          history,
          reader,
          topic: topic.name,
          ends: required,
        });
        await verifyOffsets?.(cluster);
        return count;
      };
    },
  };
}
