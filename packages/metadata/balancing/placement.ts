// Plans the moves that do not depend on a comparison of loads: emptying brokers, changing the
// replication factor, spreading replicas over racks, and relieving full volumes.

import { forEachInSteps, sortSteps, type Steps } from "@odradek/base/steps";
import {
  bySize,
  countInRack,
  countOfTopic,
  type PlanHost,
  isLagging,
  isMovable,
  type ReplicaLayout,
  lowest,
  type PlanSlot,
  slotsWhere,
  usedBytes,
} from "./layout.ts";
import type { UnplaceablePartition } from "./types.ts";

/** A required move may exceed the fill limit, but leaves this much of a volume free. */
const RESERVE = { fraction: 0.05, maxBytes: 1024 ** 3 };
/** Weights of the criteria for choosing a broker. Each outweighs all that follow. */
const [LAGGING, RACK, FULL] = [1e12, 1e9, 1e6];
/** The weight of replica counts relative to bytes. */
const COUNT = 0.25;

export class ReplicaPlacer {
  readonly #layout: ReplicaLayout;
  #meanBytes = 1;
  #meanCount = 1;
  readonly #meanCountByTopic = new Map<string, number>();

  private constructor(layout: ReplicaLayout) {
    this.#layout = layout;
  }

  static *of(layout: ReplicaLayout): Steps<ReplicaPlacer> {
    const placer = new ReplicaPlacer(layout);
    const brokers = Math.max(1, layout.open.length);
    let [bytes, count] = [0, 0];
    yield* forEachInSteps(layout.slots, ({ source, hosts }) => {
      bytes += source.sizeBytes * hosts.length;
      count += hosts.length;
      const before = placer.#meanCountByTopic.get(source.topic) ?? 0;
      placer.#meanCountByTopic.set(source.topic, before + hosts.length / brokers);
    });
    placer.#meanBytes = Math.max(1, bytes / brokers);
    placer.#meanCount = Math.max(1, count / brokers);
    return placer;
  }

  /** Empties the draining brokers and applies the replication factor, where that is possible. */
  *placeRequired(replicationFactor: number | undefined): Steps<UnplaceablePartition[]> {
    const unplaceable: UnplaceablePartition[] = [];
    const countOf = (slot: PlanSlot): number => replicationFactor ?? slot.hosts.length;
    const isRequired = (slot: PlanSlot): boolean =>
      countOf(slot) !== slot.hosts.length || slot.hosts.some((host) => host.isDraining);
    for (const slot of yield* this.#largestFirst(isRequired)) {
      const reason = this.#reassign(slot, countOf(slot));
      const { topic, partition } = slot.source;
      if (reason !== undefined) unplaceable.push({ topic, partition, reason });
      yield;
    }
    return unplaceable;
  }

  /** Moves replicas out of racks that have two more of a partition than another rack has. */
  *spreadRacks(): Steps {
    const layout = this.#layout;
    if (new Set(layout.open.map(({ rack }) => rack)).size < 2) return;
    const isCrowded = (slot: PlanSlot): boolean =>
      slot.hosts.some((host) => countInRack(slot, host) > 1) && isMovable(slot);
    yield* forEachInSteps(yield* this.#largestFirst(isCrowded), (slot) => {
      if (layout.isExhausted) return;
      for (;;) {
        const from = this.#leastWanted(slot);
        const crowding = countInRack(slot, from);
        if (crowding < 2) break;
        const isBetter = (host: PlanHost): boolean =>
          countInRack(slot, host) + 1 < crowding && layout.hasSpace(slot, host);
        const to = this.#bestHost(slot, isBetter);
        if (to === undefined) break;
        layout.move(slot, from, to);
      }
    });
  }

  /** Moves replicas off brokers that exceed the disk usage limit, down to the fill limit. */
  *relieveVolumes(): Steps {
    const layout = this.#layout;
    for (const from of layout.open) {
      if (usedBytes(from) <= layout.maxDiskUsage * from.totalBytes) continue;
      const excess = (): number => usedBytes(from) - layout.fillLimit * from.totalBytes;
      const movable = yield* slotsWhere(from, (one) => isMovable(one) && one.source.sizeBytes > 0);
      const slots = yield* sortSteps(movable, bySize);
      const relieve = (slot: PlanSlot): void => {
        if (layout.isExhausted) return;
        const to = this.#bestHost(slot, (host) => layout.permits(slot, from, host));
        if (to !== undefined) layout.move(slot, from, to);
      };
      // The largest replicas that do not exceed the excess, then the smallest of the others.
      yield* forEachInSteps(slots, (slot) => {
        if (slot.source.sizeBytes <= excess()) relieve(slot);
      });
      yield* forEachInSteps(slots.reverse(), (slot) => {
        if (excess() > 0 && from.slots.has(slot)) relieve(slot);
      });
      yield;
    }
  }

  /** The selected partitions that meet a condition. */
  *#largestFirst(isConcerned: (slot: PlanSlot) => boolean): Steps<PlanSlot[]> {
    const slots: PlanSlot[] = [];
    yield* forEachInSteps(this.#layout.slots, (slot) => {
      if (slot.isSelected && isConcerned(slot)) slots.push(slot);
    });
    return yield* sortSteps(slots, bySize);
  }

  /** Returns the reason if the partition cannot be reassigned; it is then unchanged. */
  #reassign(slot: PlanSlot, count: number): string | undefined {
    const layout = this.#layout;
    if (slot.source.isr.length === 0) return "it has no leader";
    const before = [...slot.hosts];
    for (const host of before) if (host.isDraining || host.isCordoned) layout.remove(slot, host);
    while (slot.hosts.length > count) layout.remove(slot, this.#leastWanted(slot));
    while (slot.hosts.length < count) {
      const host = this.#bestHost(slot, (one) => this.#fits(slot, one));
      if (host === undefined) break;
      layout.add(slot, host);
    }
    if (slot.hosts.length === count) return undefined;
    const usable = new Set([...layout.open, ...slot.hosts]).size;
    for (const host of [...slot.hosts]) layout.remove(slot, host);
    for (const host of before) layout.add(slot, host);
    return usable < count
      ? `the replication factor ${count} exceeds the number of available brokers, ${usable}`
      : "no available broker has enough free disk space for it";
  }

  #fits(slot: PlanSlot, host: PlanHost): boolean {
    const layout = this.#layout;
    return hasReserve(slot, host) && (!layout.isFillLimitStrict || layout.hasSpace(slot, host));
  }

  /** The best broker for an additional replica. */
  #bestHost(slot: PlanSlot, accepts: (host: PlanHost) => boolean): PlanHost | undefined {
    return lowest(this.#layout.open, (host) => {
      if (slot.hosts.includes(host) || !accepts(host)) return Infinity;
      const fullness = this.#layout.hasSpace(slot, host) ? 0 : FULL;
      return RACK * countInRack(slot, host) + fullness + this.#load(slot, host);
    });
  }

  /** The replica that the partition misses least. */
  #leastWanted(slot: PlanSlot): PlanHost {
    const scoreOf = (host: PlanHost): number =>
      (isLagging(slot, host) ? LAGGING : 0) +
      RACK * countInRack(slot, host) +
      this.#load(slot, host);
    return lowest(slot.hosts, (host) => -scoreOf(host)) as PlanHost;
  }

  /** A broker's load relative to the mean. Its bytes are irrelevant to an empty partition. */
  #load(slot: PlanSlot, host: PlanHost): number {
    const { topic, sizeBytes } = slot.source;
    const bytes = sizeBytes === 0 ? 0 : host.bytes / this.#meanBytes;
    const ofTopic = countOfTopic(slot, host) / Math.max(1, this.#meanCountByTopic.get(topic) ?? 1);
    return (bytes + COUNT * (host.slots.size / this.#meanCount + ofTopic)) / host.capacity;
  }
}

function hasReserve({ source: { sizeBytes } }: PlanSlot, host: PlanHost): boolean {
  const reserve = Math.min(RESERVE.fraction * host.totalBytes, RESERVE.maxBytes);
  const neededBytes = sizeBytes * host.volumes + reserve;
  return sizeBytes === 0 || usedBytes(host) + neededBytes <= host.totalBytes;
}
