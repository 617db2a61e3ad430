// An acknowledged record disappears from a replica only if a policy in force allowed that, or if
// DeleteRecords or the deletion of its topic did.

import type { Uuid } from "@odradek/base";
import { describePolicy, type Policy } from "../../administration/policies.ts";
import {
  type NewRecord,
  type HostedReplica,
  replicasOf,
  type Target,
} from "../../administration/target.ts";
import { storedRecords } from "../../truth/stored_records.ts";
import type { World } from "../../world/world.ts";

const NAME = "removals";

/** More than a record takes beyond its value, in a batch of its own. */
const OVERHEAD_BYTES = 100;
/** A request that has failed may still take effect for this long. */
const LATE_MS = 60_000;

interface Entry extends NewRecord {
  readonly topicId: Uuid;
  /** The bytes sent to the topic up to and including this record. */
  readonly sentBytes: number;
  /** Undefined until the record is acknowledged. */
  offset?: number;
  isSuperseded: boolean;
}

/** The records of one topic name that must still exist. */
export class RemovalLedger {
  readonly topic: string;
  readonly #world: World;
  readonly #target: Target;
  readonly #entries = new Set<Entry>();
  /** The descriptions of all policies that were ever requested. */
  readonly #requested = new Set<string>();
  #latest: Policy | undefined;
  #sentBytes = 0;
  readonly #deletedBelow = new Map<Uuid, number>();
  /** Failed writes, which may yet be appended after later ones. */
  readonly #lateWrites = new Set<NewRecord>();
  /** DeleteRecords requests that may yet reach any topic of this name. */
  readonly #lateDeletions = new Set<{ readonly offset: number }>();

  constructor(world: World, target: Target, topic: string) {
    this.#world = world;
    this.#target = target;
    this.topic = topic;
  }

  requested(policy: Policy): void {
    this.#release();
    this.#requested.add(describePolicy(policy));
    this.#latest = policy;
  }

  async deleting(offset: number, request: () => Promise<unknown>): Promise<void> {
    const deletion = { offset };
    const { clock } = this.#world;
    const startMs = clock.monotonic();
    this.#lateDeletions.add(deletion);
    await request().finally(() => {
      this.#release();
      // Only a request that took long can have had an attempt that timed out.
      const lateMs = clock.monotonic() - startMs > 1000 ? LATE_MS : 0;
      clock.schedule(lateMs, () => this.#lateDeletions.delete(deletion));
    });
  }

  /** A record is tracked only if all replicas agree on the topic id before and after its write. */
  async produce(record: NewRecord): Promise<void> {
    const topicId = this.#agreedId();
    this.#supersedeWith(record);
    const entry: Entry | undefined = topicId && {
      ...record,
      topicId,
      sentBytes: this.#sentBytes,
      isSuperseded: false,
    };
    if (entry) this.#entries.add(entry);
    try {
      const offset = await this.#target.produce(this.topic, record);
      if (entry && topicId === this.#agreedId()) entry.offset = offset;
    } catch (error) {
      this.#lateWrites.add(record);
      this.#world.clock.schedule(LATE_MS, () => {
        this.#lateWrites.delete(record);
        this.#supersedeWith(record);
      });
      throw error;
    } finally {
      if (entry && entry.offset === undefined) this.#entries.delete(entry);
    }
  }

  /** The first rename of a swap is the turn in which compaction applies its decision. */
  renaming(node: string, path: string): void {
    if (!path.includes(`/${this.topic}-0/`) || !/\.index(\.cleaned)?$/.test(path)) return;
    this.#release();
    const replica = replicasOf(this.#target, this.topic).find((one) => one.node === node);
    if (replica === undefined || !path.endsWith(".cleaned")) return;
    const sizeOf = (suffix: string): number =>
      replica.disk.tree.file(path.replace(/index\.cleaned$/, suffix)).size;
    // The scrubber swaps in copies with new indexes under any policy.
    if (replica.partition.config.cleanup.compact || sizeOf("log") === sizeOf("log.cleaned")) return;
    this.#world.fail(NAME, `${node} compacts ${path} under cleanup.policy=delete`);
  }

  check(): void {
    for (const replica of this.#release()) this.#checkReplica(replica);
  }

  #checkReplica({ node, disk, partition }: HostedReplica): void {
    const { log, topicId, highWatermark } = partition;
    const stored = storedRecords(disk, log.directory);
    for (const entry of this.#entries) {
      const { offset = Number.POSITIVE_INFINITY, key, value } = entry;
      if (entry.topicId !== topicId || offset >= highWatermark) continue;
      const found = stored.get(offset);
      if (offset >= log.logStartOffset && found?.key === key && found.value === value) continue;
      const where = `${log.directory} on ${node}, which starts at ${log.logStartOffset}`;
      this.#world.fail(NAME, `No policy allowed the removal of ${key} at ${offset} from ${where}`);
    }
  }

  /** Forgets the records that may be removed now. Returns the topic's replicas. */
  #release(): HostedReplica[] {
    const replicas = replicasOf(this.#target, this.topic);
    // A replica may lag behind the metadata, so each policy that one of them has is in force.
    const policies = [this.#latest, ...replicas.map(({ partition }) => partition.config)].filter(
      (one): one is Policy => one !== undefined && this.#requested.has(describePolicy(one)),
    );
    for (const { offset } of this.#lateDeletions) {
      for (const { topicId } of this.#entries) {
        this.#deletedBelow.set(topicId, Math.max(offset, this.#deletedBelow.get(topicId) ?? 0));
      }
    }
    for (const entry of this.#entries) {
      const isDeleted = (entry.offset ?? Infinity) < (this.#deletedBelow.get(entry.topicId) ?? 0);
      if (isDeleted || policies.some((one) => this.#allows(one, entry)))
        this.#entries.delete(entry);
    }
    return replicas;
  }

  #allows({ cleanup, retentionMs, retentionBytes }: Policy, entry: Entry): boolean {
    let laterBytes = this.#sentBytes - entry.sentBytes;
    let isSuperseded = entry.isSuperseded;
    for (const late of this.#lateWrites) {
      laterBytes += bytesOf(late);
      isSuperseded ||= late.key === entry.key;
    }
    if (cleanup.compact && (isSuperseded || entry.value === null)) return true;
    const isExpired = retentionMs >= 0 && this.#world.clock.now() - entry.timestamp > retentionMs;
    return cleanup.delete && (isExpired || (retentionBytes >= 0 && laterBytes >= retentionBytes));
  }

  #supersedeWith(record: NewRecord): void {
    this.#sentBytes += bytesOf(record);
    for (const entry of this.#entries) entry.isSuperseded ||= entry.key === record.key;
  }

  #agreedId(): Uuid | undefined {
    const ids = replicasOf(this.#target, this.topic).map(({ partition }) => partition.topicId);
    return new Set(ids).size === 1 ? ids[0] : undefined;
  }
}

function bytesOf({ value }: NewRecord): number {
  return OVERHEAD_BYTES + (value?.length ?? 0);
}
