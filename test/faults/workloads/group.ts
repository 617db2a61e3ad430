// A consumer group that reads numbered records and commits its offsets. A member that fails is
// recreated.

import { type Cluster, type GroupConsumer, type NewTopic, topic } from "@odradek/client";
import { pause, untilClear } from "../../harness/wait.ts";
import type { PlacedOffset } from "../../history/events.ts";
import { connectTo, type Endpoint } from "../site.ts";
import { advance, unpadded } from "./read_back.ts";
import type { Load } from "./workload.ts";

export interface GroupOptions {
  readonly id: string;
  readonly members: number;
  /** A new member replaces the oldest one at this interval. Default: never. */
  readonly replaceMs?: number;
}

interface GroupSettings extends GroupOptions {
  /** Begins the names of the members. */
  readonly name: string;
  readonly endpoint: Endpoint;
  readonly topic: NewTopic;
}

interface Member {
  readonly stopping: AbortController;
  readonly stopped: Promise<void>;
}

/** Offsets by partition. */
type Offsets = Map<number, number>;

const COMMIT_MS = 500;
const SESSION_MS_MAX = 10_000;
const BACKOFF_MS = 500;
const DRAIN_MS_MAX = 60_000;

export class ConsumerGroup {
  readonly #load: Load;
  readonly #settings: GroupSettings;
  readonly #members: Member[] = [];
  /** The highest offsets that any member has read up to, tried to commit, and committed. */
  readonly #read: Offsets = new Map();
  readonly #attempted: Offsets = new Map();
  readonly #committed: Offsets = new Map();
  #consumers = 0;

  constructor(load: Load, settings: GroupSettings) {
    this.#load = load;
    this.#settings = settings;
    while (this.#members.length < settings.members) this.#join();
  }

  /** Resolves when the load stops. */
  async replaceMembers(): Promise<void> {
    const { replaceMs } = this.#settings;
    if (replaceMs === undefined) return;
    await this.#load.repeat("group", replaceMs, async () => {
      this.#join();
      await leave(this.#members.shift() as Member);
    });
  }

  /** Stops the members when they have read up to `ends`. Rejects if they do not get there. */
  async finish(ends: ReadonlyMap<number, number>): Promise<void> {
    const behind = (): string | undefined =>
      [...ends]
        .find(([partition, end]) => (this.#read.get(partition) ?? 0) < end)
        ?.join(" up to offset ");
    try {
      await untilClear(`group ${this.#settings.id} to read partition`, behind, DRAIN_MS_MAX);
    } finally {
      await Promise.all(this.#members.map(leave));
    }
  }

  /** The result rejects unless a cluster has the offsets committed so far, or later ones. */
  checkpoint(): (cluster: Cluster) => Promise<void> {
    const { id } = this.#settings;
    const before = new Map(this.#committed);
    return async (cluster) => {
      if (before.size === 0) throw new Error(`Group ${id} has committed no offset`);
      const stored = await committedOffsets(cluster, id);
      for (const [partition, min] of before) {
        const [offset = -1, max = -1] = [stored.get(partition), this.#attempted.get(partition)];
        if (offset >= min && offset <= max) continue;
        const where = `${this.#settings.topic.name}-${partition}`;
        throw new Error(`Group ${id} is at ${offset} in ${where}, not at ${min} to ${max}`);
      }
    };
  }

  #join(): void {
    const stopping = new AbortController();
    const consumeUntilStopped = async (): Promise<void> => {
      while (!stopping.signal.aborted) {
        await this.#consume(stopping.signal).catch((error: Error) => {
          this.#load.run.timeline.failed("read", error);
          return pause(BACKOFF_MS);
        });
      }
    };
    this.#members.push({ stopping, stopped: consumeUntilStopped() });
  }

  async #consume(signal: AbortSignal): Promise<void> {
    const { id: group, name, endpoint } = this.#settings;
    const process = `${name}-member-${++this.#consumers}`;
    const positions: Offsets = new Map();
    await using cluster = connectTo(endpoint);
    await using consumer = cluster.consumer(group, {
      autoCommitMs: false,
      sessionTimeoutMs: SESSION_MS_MAX,
      // A new assignment starts at the committed offsets.
      onRebalance: () => positions.clear(),
    });
    let commitAt = Date.now() + COMMIT_MS;
    for await (const batch of consumer.batches(topic(this.#settings.topic.name), { signal })) {
      for (const record of batch) {
        const { partition, offset } = record;
        const from = positions.has(partition) ? undefined : offset;
        const records = [[offset, unpadded(record)] as const];
        const read = { topic: record.topic, partition, group, records, from };
        this.#load.run.history.add({ type: "ok", op: "fetch", process, ...read });
        positions.set(partition, offset + 1);
        advance(this.#read, partition, offset + 1);
      }
      if (Date.now() < commitAt) continue;
      commitAt = Date.now() + COMMIT_MS;
      await this.#commit(consumer, process, new Map(positions));
    }
  }

  async #commit(consumer: GroupConsumer, process: string, positions: Offsets): Promise<void> {
    const { history, timeline } = this.#load.run;
    const { name } = this.#settings.topic;
    const offsets = [...positions].map((position): PlacedOffset => [name, ...position]);
    const operation = { process, op: "commit", group: this.#settings.id, offsets } as const;
    history.add({ ...operation, type: "invoke" });
    for (const position of positions) advance(this.#attempted, ...position);
    try {
      await consumer.commit(
        offsets.map(([, partition, offset]) => ({ topic: name, partition, offset })),
      );
      history.add({ ...operation, type: "ok" });
      for (const position of positions) advance(this.#committed, ...position);
    } catch (error) {
      timeline.failed("commit", error as Error);
      history.add({ ...operation, type: "info" });
    }
  }
}

function leave({ stopping, stopped }: Member): Promise<void> {
  stopping.abort();
  return stopped;
}

/** By partition, for a group that reads one topic. */
export async function committedOffsets({ admin }: Cluster, group: string): Promise<Offsets> {
  const offsets = await admin.listGroupOffsets(group);
  return new Map(offsets.map(({ partition, offset }) => [partition, offset]));
}
