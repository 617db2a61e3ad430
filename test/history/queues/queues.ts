// Checks the share groups of a history: every record is processed or archived for a valid reason,
// has one holder at a time, and does not return after its acknowledgement was confirmed.

import { Fault } from "@odradek/base";
import type { Findings } from "../anomalies.ts";
import { type Place, READ_COMMITTED } from "../events.ts";
import type { Value } from "../values.ts";
import type { QueueEvent, SubscribeEvent } from "./events.ts";
import { LockConflicts } from "./locks.ts";
import { SharePartitionHistory } from "./share_partition.ts";

/** What the whole history shows about one partition. */
export interface PartitionContents extends Place {
  /** The values with a known offset that cannot have been deleted, by ascending offset. */
  readonly values: readonly Value[];
  /** Whether the value is in a transaction that is not known to have committed. */
  readonly isUncommitted: (value: Value) => boolean;
}

interface Subscription {
  readonly event: SubscribeEvent;
  readonly partitions: Map<number, SharePartitionHistory>;
}

interface GroupTopic {
  readonly group: string;
  readonly topic: string;
}

export class Queues {
  readonly #findings: Findings;
  readonly #conflicts = new LockConflicts();
  /** By topic and group. */
  readonly #subscriptions = new Map<string, Map<string, Subscription>>();

  constructor(findings: Findings) {
    this.#findings = findings;
  }

  /** Throws a "corrupt" Fault if the event's group has not subscribed to its topic. */
  add(event: QueueEvent): void {
    if (event.op === "unlock") return this.#conflicts.unlocked(event);
    if (event.op === "subscribe") return this.#subscribe(event);
    const history = this.#history(this.#subscription(event), event.partition);
    if (event.op === "acknowledge") {
      for (const offset of event.offsets) history.at(offset).acknowledged(event);
    } else if (event.type !== "ok") return;
    else if (event.op === "acquire") history.acquired(event);
    else history.archived(event);
  }

  isQueue(topic: string): boolean {
    return this.#subscriptions.has(topic);
  }

  isReadCommitted(groupTopic: GroupTopic): boolean {
    return this.#subscription(groupTopic).event.isolation === READ_COMMITTED;
  }

  finishPartition({ topic, partition, values, isUncommitted }: PartitionContents): void {
    for (const subscription of this.#subscriptions.get(topic)?.values() ?? []) {
      const { isolation, compacted = false } = subscription.event;
      // Compaction also removes the records of aborted transactions.
      const mayMissAborted = isolation === READ_COMMITTED || compacted;
      const due = (compacted ? latestOfEachKey(values) : values).filter(
        (value) => !mayMissAborted || !isUncommitted(value),
      );
      this.#history(subscription, partition).finish(due);
    }
  }

  finish(): void {
    this.#conflicts.finish(this.#findings);
  }

  #subscribe(event: SubscribeEvent): void {
    const groups = this.#subscriptions.get(event.topic) ?? new Map<string, Subscription>();
    this.#subscriptions.set(event.topic, groups);
    if (!groups.has(event.group)) groups.set(event.group, { event, partitions: new Map() });
  }

  #subscription({ group, topic }: GroupTopic): Subscription {
    const subscription = this.#subscriptions.get(topic)?.get(group);
    if (subscription !== undefined) return subscription;
    const remedy = 'record a "subscribe" event first';
    throw new Fault("corrupt", `Group "${group}" has not subscribed to "${topic}": ${remedy}`);
  }

  #history({ event, partitions }: Subscription, partition: number): SharePartitionHistory {
    let history = partitions.get(partition);
    if (history === undefined) {
      const [findings, conflicts] = [this.#findings, this.#conflicts];
      history = new SharePartitionHistory({ subscription: event, partition, findings, conflicts });
      partitions.set(partition, history);
    }
    return history;
  }
}

function latestOfEachKey(values: readonly Value[]): Value[] {
  const latest = new Map(values.map((value) => [value.key, value]));
  return values.filter((value) => latest.get(value.key) === value);
}
