// Reads a reactor's partitions from both tiers: from the log at or above the local start offset,
// and from the store below it.

import type { LogSlice, PartitionLog, ReadRequest, TimestampedOffset } from "@odradek/log";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../replica.ts";
import { hasLeftLocalLog, isRemote } from "./fetch.ts";
import { searchLocally, type TimestampQuery } from "./offsets.ts";
import type { RemoteReads } from "./remote_log.ts";

export type ReadableLog = Pick<PartitionLog, "logStartOffset" | "endOffset" | "read">;

export class LogReader {
  #remote: RemoteReads | undefined;

  /** Called before a tiered partition is opened. */
  attach(remote: RemoteReads): void {
    this.#remote = remote;
  }

  get remote(): RemoteReads {
    if (this.#remote !== undefined) return this.#remote;
    throw missingStore();
  }

  /** Both tiers as one log, for occasional reads. They reject with Refusal if the store fails. */
  logOf(partition: Replica): ReadableLog {
    const { log } = partition;
    return {
      get logStartOffset() {
        return log.logStartOffset;
      },
      get endOffset() {
        return log.endOffset;
      },
      read: (request) => this.#read(partition, request),
    };
  }

  async #read(partition: Replica, request: ReadRequest): Promise<LogSlice> {
    const { log } = partition;
    const { offset } = request;
    if (offset < log.logStartOffset) throw new Refusal("OFFSET_OUT_OF_RANGE");
    if (isRemote(log, offset)) {
      const upTo = Math.min(request.upTo, log.localStartOffset);
      const slice = await this.remote.lookUp(partition, { ...request, upTo });
      const isGap = slice.lease === undefined && slice.nextOffset >= upTo && upTo < request.upTo;
      return isGap ? await this.#read(partition, { ...request, offset: upTo }) : slice;
    }
    try {
      return await log.read(request);
    } catch (error) {
      if (!hasLeftLocalLog(log, offset, error)) throw error;
      return await this.#read(partition, request);
    }
  }

  /**
   * Finds a record by its timestamp. The local log is searched first, so that a segment that is
   * deleted meanwhile falls to the remote search. During that, the partition can change reactors.
   */
  readonly search = async (
    partition: Replica,
    query: TimestampQuery,
  ): Promise<TimestampedOffset | undefined> => {
    const local = await searchLocally(partition, query);
    const { logStartOffset, localStartOffset } = partition.log;
    if (logStartOffset === localStartOffset) return local;
    const remote = await this.remote.search(partition, query, local?.timestamp ?? 0);
    if (remote === undefined || remote.offset >= localStartOffset) {
      // The segment with the largest local timestamp may have been deleted during the search.
      return query.timestamp === "largest" ? (local ?? remote) : local;
    }
    if (query.timestamp !== "largest" || local === undefined) return remote;
    return local.timestamp > remote.timestamp ? local : remote;
  };

  close(): void {
    this.#remote?.close();
  }
}

export function missingStore(): Refusal {
  const remedy = "set remote.log.storage.system.enable=true on this broker";
  return new Refusal("UNKNOWN_SERVER_ERROR", `Cannot read tiered records: ${remedy}`);
}
