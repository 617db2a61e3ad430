// A commit that got no response can still reach the coordinator after later ones, and set the
// group back. An idle partition would stay there, so its committed offset is repeated for a while.

import type { Uuid } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import type { Held, HeldPartitions } from "./held_partitions.ts";
import type { GroupOffset } from "./offsets.ts";

/** Longer than Linux retransmits the data of a closed socket by default. */
const REPEATING_MS = 300_000;
export const REPEAT_INTERVAL_MS_MIN = 1000;

type TopicIds = ReadonlyMap<string, Uuid | undefined>;

export class UnansweredCommits {
  readonly #cluster: Connections;
  readonly #held: HeldPartitions;
  /** With the topic id at the time of the commit. */
  readonly #partitions = new Map<Held, Uuid | undefined>();
  #untilMs = 0;
  #nextMs = 0;

  constructor(cluster: Connections, held: HeldPartitions) {
    this.#cluster = cluster;
    this.#held = held;
  }

  get isEmpty(): boolean {
    return this.#partitions.size === 0;
  }

  /** Call before a commit is sent, since its topics can be recreated while it waits. */
  topicIds(offsets: readonly GroupOffset[]): TopicIds {
    return new Map(offsets.map((offset) => [offset.topic, this.#topicId(offset)]));
  }

  add(offsets: readonly GroupOffset[], topicIds: TopicIds): void {
    for (const offset of offsets) {
      const held = this.#held.get(offset);
      if (held === undefined) continue;
      this.#partitions.set(held, this.#partitions.get(held) ?? topicIds.get(held.topic));
    }
    this.#untilMs = this.#cluster.clock.monotonic() + REPEATING_MS;
  }

  /** Returns the offsets to commit again now. No other commit may be in progress. */
  takeDue(): GroupOffset[] {
    const nowMs = this.#cluster.clock.monotonic();
    if (nowMs < this.#nextMs) return [];
    this.#nextMs = nowMs + REPEAT_INTERVAL_MS_MIN;
    const offsets: GroupOffset[] = [];
    for (const [held, topicId] of this.#partitions) {
      const { topic, partition, committed: offset, committedNote: metadata } = held;
      const isOwned = this.#held.get(held) === held;
      // In a recreated topic the old offset would make the next member skip records.
      const isSameTopic = topicId === this.#topicId(held);
      if (!isOwned || nowMs >= this.#untilMs) this.#partitions.delete(held);
      if (isOwned && isSameTopic && offset !== undefined && !held.isInDoubt) {
        offsets.push({ topic, partition, offset, metadata });
      }
    }
    return offsets;
  }

  #topicId({ topic }: Held | GroupOffset): Uuid | undefined {
    return this.#cluster.view.topics.get(topic)?.topicId;
  }
}
