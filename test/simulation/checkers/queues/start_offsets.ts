// A group's stored start offsets never decrease.

import { DescribeShareGroupOffsets } from "@odradek/protocol/messages/describe_share_group_offsets";
import { sendOnce } from "../../queues/clients.ts";
import type { Model } from "../../queues/model.ts";
import { TOPIC } from "../../queues/plan.ts";

export interface PartitionProgress {
  /** -1: not decided yet. */
  readonly startOffset: number;
  readonly lag: number;
}

export class StartOffsets {
  readonly #model: Model;
  readonly #groupId: string;
  readonly #onStart: (partition: number, offset: number) => void;
  /** The highest start offset so far, by partition. */
  readonly #highest: number[] = [];

  constructor(model: Model, groupId: string, onStart: (partition: number, offset: number) => void) {
    this.#model = model;
    this.#groupId = groupId;
    this.#onStart = onStart;
  }

  /** The progress by partition; undefined if the request fails for any of them. */
  async describe(): Promise<PartitionProgress[] | undefined> {
    const model = this.#model;
    const { nodes } = model;
    const before = [...this.#highest];
    const partitions = Array.from({ length: nodes.partitionCount(TOPIC) }, (_, i) => i);
    const groups = [{ groupId: this.#groupId, topics: [{ topicName: TOPIC, partitions }] }];
    const call = { api: DescribeShareGroupOffsets, version: 1, body: { groups } };
    const response = await sendOnce(model, nodes.coordinator, call);
    const results = response?.groups[0]?.topics[0]?.partitions ?? [];
    if (results.length === 0 || results.some(({ errorCode }) => errorCode !== 0)) return undefined;
    const progress: PartitionProgress[] = [];
    for (const result of results) {
      const [partition, startOffset] = [result.partitionIndex, Number(result.startOffset)];
      progress[partition] = { startOffset, lag: Number(result.lag) };
      this.#highest[partition] = Math.max(this.#highest[partition] ?? -1, startOffset);
      this.#onStart(partition, startOffset);
      // With three nodes, a deposed share coordinator may have responded.
      model.world.expect(
        startOffset >= (before[partition] ?? -1) || (model.plan.nodes > 1 && model.hasFaults),
        "start_offsets",
        () =>
          `The start offset of ${this.#groupId} in ${TOPIC}-${partition} ` +
          `went from ${before[partition]} back to ${startOffset}`,
      );
    }
    model.world.transcript.note(this.#groupId, "offsets", JSON.stringify(progress));
    return progress;
  }
}
