// Checks the deliveries and acknowledgements of one share group in one partition.

import type { Findings } from "../anomalies.ts";
import type { Value } from "../values.ts";
import type { AcquireEvent, ArchiveEvent, SubscribeEvent } from "./events.ts";
import type { Lock, LockConflicts } from "./locks.ts";
import { QueuedRecord } from "./queued_record.ts";

export interface SharePartitionOptions {
  readonly subscription: SubscribeEvent;
  readonly partition: number;
  readonly findings: Findings;
  readonly conflicts: LockConflicts;
}

export class SharePartitionHistory {
  readonly #options: SharePartitionOptions;
  readonly #records = new Map<number, QueuedRecord>();

  constructor(options: SharePartitionOptions) {
    this.#options = options;
  }

  at(offset: number): QueuedRecord {
    let record = this.#records.get(offset);
    if (record === undefined) this.#records.set(offset, (record = new QueuedRecord()));
    return record;
  }

  acquired({ process, records, time = 0, since = time, lockMs = 0 }: AcquireEvent): void {
    const { subscription, partition, conflicts } = this.#options;
    for (const [offset, , deliveryCount] of records) {
      const record = this.at(offset);
      const until = since + lockMs;
      const lock = { holder: process, deliveryCount, lockMs, since, until, renewedAt: since };
      this.#checkDelivery(offset, lock);
      record.locks = record.locks.filter(({ holder }) => holder !== process);
      for (const other of record.locks) {
        if (Math.min(other.until, until) <= time) continue;
        const [{ topic }, where] = [subscription, this.#where(offset)];
        conflicts.overlapped({ topic, partition, where, locks: [other, lock], time });
      }
      record.locks.push(lock);
      record.firstDeliveredAt = Math.min(record.firstDeliveredAt, time);
      if (deliveryCount < subscription.deliveryLimit) continue;
      record.exhaustedAt = Math.min(record.exhaustedAt, since);
    }
  }

  archived({ offset, deliveryCount, deadLetter = false }: ArchiveEvent): void {
    const record = this.at(offset);
    record.archivedCount = Math.max(record.archivedCount ?? 0, deliveryCount);
    record.isDeadLetter ||= deadLetter;
  }

  /** `values`: the records that the group had to process, by ascending offset. */
  finish(values: readonly Value[]): void {
    const previous = new Map<string, Value>();
    for (const value of values) {
      this.#checkOutcome(value);
      if (value.key === undefined || this.#options.subscription.keyOrder !== true) continue;
      const before = previous.get(value.key);
      if (before !== undefined) this.#checkOrder(before, value);
      previous.set(value.key, value);
    }
  }

  #checkDelivery(offset: number, { holder, deliveryCount, since }: Lock): void {
    const { findings, subscription } = this.#options;
    const { settled, released } = this.at(offset);
    const what = (): string =>
      `${this.#where(offset)} was delivered to ${holder} with count ${deliveryCount} ` +
      `(fetched at ${since})`;
    if (settled !== undefined && settled.time < since) {
      const { result, process, time } = settled;
      const confirmed = `the ${result} of ${process} was confirmed at ${time}`;
      findings.add("redelivered", `${what()}, but ${confirmed}`);
    } else if (deliveryCount < 1 || deliveryCount > subscription.deliveryLimit) {
      findings.add("delivery count", `${what()}; the limit is ${subscription.deliveryLimit}`);
    } else if (released && released.time < since && deliveryCount <= released.deliveryCount) {
      const confirmed = `the release of delivery ${released.deliveryCount} was confirmed`;
      findings.add("delivery count", `${what()}, but ${confirmed} at ${released.time}`);
    }
  }

  #checkOutcome({ offset, text }: Value): void {
    const { findings, subscription } = this.#options;
    const record = this.at(offset);
    const { archivedCount } = record;
    const what = `${this.#where(offset)} (${text})`;
    const isExhausted =
      record.exhaustedAt < Infinity || (archivedCount ?? 0) >= subscription.deliveryLimit;
    const mayBeArchived = isExhausted || record.mayHave("reject");
    if (archivedCount !== undefined && !mayBeArchived) {
      findings.add("archived early", `${what} was archived with delivery count ${archivedCount}`);
    } else if (record.mayHave("accept")) return;
    else if (!mayBeArchived) {
      const how = record.locks.length === 0 ? "never delivered" : "delivered, but never accepted";
      findings.add("unprocessed", `${what} was ${how}`);
    } else if (subscription.deadLetters === true && !record.isDeadLetter) {
      findings.add("missing dead letter", `${what} is not in the dead-letter topic`);
    }
  }

  #checkOrder(earlier: Value, later: Value): void {
    const { findings, subscription } = this.#options;
    const record = this.at(earlier.offset);
    const { firstDeliveredAt } = this.at(later.offset);
    if (Math.min(record.attemptedAt, record.exhaustedAt) <= firstDeliveredAt) return;
    // The response with the last delivery was lost, so its time is unknown.
    if ((record.archivedCount ?? 0) >= subscription.deliveryLimit) return;
    findings.add(
      "key order",
      `${this.#where(later.offset)} was delivered at ${firstDeliveredAt}, ` +
        `while offset ${earlier.offset} with the same key ${later.key} was open`,
    );
  }

  #where(offset: number): string {
    const { subscription, partition } = this.#options;
    return `group ${subscription.group}, ${subscription.topic}-${partition} ${offset}`;
  }
}
