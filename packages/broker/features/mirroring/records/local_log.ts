// Reads and appends at the leader of a mirrored partition. Every replica has a prefix of the
// source's log, so the log end offset is the only progress state, also across elections.

import { copyBytes } from "@odradek/base/mapped_memory";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { isFiller } from "@odradek/protocol/records/writing/fillers";
import { Refusal } from "@odradek/protocol/refusal";
import { accepted } from "../../../calls/refused.ts";
import { PartitionAccess } from "../../../partitions/serving/partition_access.ts";
import { fullVolumeFault, isFull } from "../../../directories/free_space.ts";
import type { Replica } from "../../../replica/replica.ts";
import { allows } from "../../../replica/states.ts";
import { checkOwnAppend } from "../../../replica/writing/append.ts";
import { checkUploads, writeCopied } from "../../../replica/writing/copied_batches.ts";
import { deleteRecordsBefore } from "../../../replica/writing/removal.ts";
import type { MirrorContext } from "../context.ts";

/** The log of a partition during one leader epoch. Its methods throw Refusal. */
export class LocalLog {
  readonly partition: Replica;
  readonly leaderEpoch: number;
  readonly #partitions: MirrorContext["data"]["partitions"];
  #requestedStart = 0;
  #withdrawStart: (() => void) | undefined;

  constructor({ data }: MirrorContext, partition: Replica) {
    this.#partitions = data.partitions;
    this.partition = partition;
    this.leaderEpoch = partition.leaderEpoch;
  }

  /** A failover changes the config a moment before the epoch. */
  get isMirroring(): boolean {
    return this.partition.leaderEpoch === this.leaderEpoch && allows(this.partition, "mirror");
  }

  /** Throws what an append would, so that nothing is fetched in vain. */
  checkWritable(): void {
    const { partition } = this;
    checkOwnAppend(partition, "mirror", this.leaderEpoch);
    if (isFull(partition.directory)) throw fullVolumeFault(partition.directory);
    checkUploads(partition);
  }

  /** Copies of the batches from the one that contains an offset, from either tier. */
  read(offset: number, upTo: number, bytesMax: number): Promise<Batch[]> {
    return this.#use(async () => {
      if (offset >= upTo) return [];
      const log = this.#partitions.reader.logOf(this.partition);
      const { lease } = await log.read({ offset, upTo, bytesMax, minOneBatch: true });
      if (lease === undefined) return [];
      try {
        if (lease.isRevoked === true) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
        const bytes = new Uint8Array(lease.bytes.length);
        copyBytes(lease.bytes, bytes, 0);
        return [...readBatches(bytes)];
      } finally {
        lease.release();
      }
    });
  }

  /** Undefined if it has expired, or is a filler. */
  async readLast(): Promise<Batch | undefined> {
    const { logStartOffset, endOffset } = this.partition.log;
    const [last] = await this.read(Math.max(logStartOffset, endOffset - 1), endOffset, 1);
    return last === undefined || isFiller(last) ? undefined : last;
  }

  /** The end of the fillers that lead from offset 0 to the source's log start; 0 without any. */
  async readFillersEnd(): Promise<number> {
    const { log } = this.partition;
    let offset = 0;
    while (log.localStartOffset === 0) {
      const [batch] = await this.read(offset, log.endOffset, 1);
      if (batch === undefined || !isFiller(batch)) break;
      offset = batch.nextOffset;
    }
    return offset;
  }

  /** Appends if the log still ends at `endOffset`. It may append only some of the batches. */
  async append(batches: readonly Batch[], endOffset: number): Promise<void> {
    const { partition } = this;
    await this.#use(async () => {
      await partition.holdWrites(() => this.#write(batches, endOffset));
      partition.written();
      await partition.log.untilConfirmed();
      return {};
    });
  }

  async #write(batches: readonly Batch[], endOffset: number): Promise<void> {
    const { log } = this.partition;
    if (!this.isMirroring || log.endOffset !== endOffset) return;
    await writeCopied(this.partition, batches, () => this.isMirroring);
  }

  /** Raises the log start offset, once the high watermark has reached the new one. */
  advanceStart(offset: number): void {
    const { partition } = this;
    const isNew = offset > Math.max(partition.log.logStartOffset, this.#requestedStart);
    if (!isNew || offset > partition.highWatermark || !this.isMirroring) return;
    deleteRecordsBefore(partition, offset);
    this.#withdrawStart?.();
    this.#withdrawStart = partition.tiering?.requestStart(offset);
    this.#requestedStart = offset;
  }

  /** Keeps the partition on this reactor meanwhile, and reports the faults of its disk. */
  async #use<T extends object>(action: () => Promise<T>): Promise<T> {
    this.partition.check("lead", this.leaderEpoch);
    return accepted(await new PartitionAccess(this.#partitions).attempt(this.partition, action));
  }
}
