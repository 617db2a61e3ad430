// Deletes the finished jobs of a queue's due topic. The topic has no retention, which would also
// delete the jobs that wait while the workers are down or behind.

import { reason, sleep } from "@odradek/base";
import { listShareGroupOffsets } from "../../admin/groups/share_groups.ts";
import { unwrap } from "../../admin/outcome.ts";
import { deleteRecords } from "../../admin/topics.ts";
import type { Connections } from "../../cluster/connections.ts";
import type { RecordEvents } from "../../consumer/records/record_events.ts";
import { BrokerRefused } from "../../refused.ts";

export interface DueTrimmerOptions {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  /** The share group of the workers. */
  readonly groupId: string;
  readonly topic: string;
  readonly isResponsible: () => boolean;
}

export class DueTrimmer {
  readonly #options: DueTrimmerOptions;
  /** The last offset that was trimmed to. It is lower again after the topic is recreated. */
  #trimmedOffset = 0;

  constructor(options: DueTrimmerOptions) {
    this.#options = options;
  }

  /** Resolves when the signal aborts. Never rejects: the next round makes up for a failure. */
  async run(intervalMs: number, signal: AbortSignal): Promise<void> {
    const { cluster, events, topic, isResponsible } = this.#options;
    while (!signal.aborted) {
      try {
        await sleep(cluster.clock, intervalMs, signal);
        if (isResponsible()) await this.#trim();
      } catch (error) {
        // The group does not exist before its first worker has joined.
        const isNew = error instanceof BrokerRefused && error.error === "GROUP_ID_NOT_FOUND";
        if (signal.aborted || isNew) continue;
        const what = `Cannot delete the finished jobs from topic "${topic}"`;
        events.warn("ODRADEK_REFUSED", `${what}: ${reason(error)}`);
      }
    }
  }

  async #trim(): Promise<void> {
    const { cluster, groupId, topic } = this.#options;
    const { topicId } = await cluster.topic(topic);
    const offsets = await listShareGroupOffsets(cluster, groupId);
    const own = offsets.find((one) => one.topic === topic && one.partition === 0);
    if (own?.error) throw own.error;
    const offset = own?.startOffset ?? 0;
    if (offset === 0 || offset === this.#trimmedOffset) return;
    // An offset of a deleted topic would delete the unfinished jobs of its successor.
    cluster.invalidate();
    if ((await cluster.topic(topic)).topicId !== topicId) return;
    const cut = { topic, partition: 0, offset };
    unwrap((await deleteRecords(cluster, [cut])).get(cut));
    this.#trimmedOffset = offset;
  }
}
