// The writers of a node, one for each partition that it leads, and the source of their terms.

import { atMost } from "@odradek/base/async/at_most";
import type { LeadRequest, RemoteLeadership } from "../contract.ts";
import type { StorageCounters } from "../counters.ts";
import { StorageError } from "../failure.ts";
import { termOf } from "../format/keys.ts";
import type { LogManifest } from "../format/manifest.ts";
import { notLeading, PartitionWriter, type PartitionWriterOptions } from "./partition_writer.ts";

type Shared = Pick<PartitionWriterOptions, "objects" | "clock" | "tuning" | "uploader" | "report">;

export interface WritersOptions extends Shared {
  /**
   * One counter that outlives the storage thread. A restarted thread has the same leader and broker
   * epochs, and in the same term a late PUT of its predecessor would overwrite its manifest.
   */
  readonly termCounter: BigInt64Array;
  readonly counters: StorageCounters;
  readonly verifyOffset: PartitionWriterOptions["verifyOffset"];
}

interface Led extends RemoteLeadership {
  readonly writer: PartitionWriter;
}

const SWEEPS_MAX = 2;
const RECOVERIES_MAX = 8;

export class Writers {
  readonly #options: WritersOptions;
  readonly #byPrefix = new Map<string, Led>();
  readonly #sweeps = atMost(SWEEPS_MAX);
  readonly #recoveries = atMost(RECOVERIES_MAX);

  constructor(options: WritersOptions) {
    this.#options = options;
  }

  confirmed(prefix: string): LogManifest | undefined {
    return this.#byPrefix.get(prefix)?.writer.confirmed;
  }

  lead(prefix: string, leadership: LeadRequest): Promise<LogManifest> {
    const { partition, leaderEpoch, brokerEpoch } = leadership;
    if (leaderEpoch < 0 || brokerEpoch < 0) throw notLeading(prefix);
    const led = this.#byPrefix.get(prefix);
    if (led !== undefined) {
      const order = compare(leadership, led);
      if (order < 0) {
        const message = `This broker already leads "${prefix}" in a later epoch`;
        throw new StorageError("fenced", message, led.leaderEpoch);
      }
      if (order === 0 && !led.writer.needsNewTerm) return led.writer.open(leadership);
      led.writer.end();
    }
    const counter = Number(Atomics.add(this.#options.termCounter, 0, 1n));
    const writer = new PartitionWriter({
      ...this.#options,
      prefix,
      term: termOf(leaderEpoch, brokerEpoch, counter),
      sweeps: this.#sweeps,
      recoveries: this.#recoveries,
      counters: this.#options.counters.of(partition),
    });
    this.#byPrefix.set(prefix, { partition, leaderEpoch, brokerEpoch, writer });
    return writer.open(leadership);
  }

  /** Throws StorageError "not leading". */
  get(prefix: string, leadership: RemoteLeadership): PartitionWriter {
    const led = this.#byPrefix.get(prefix);
    if (led === undefined || compare(leadership, led) !== 0) throw notLeading(prefix);
    return led.writer;
  }

  resign(prefix: string, leadership: RemoteLeadership): void {
    const led = this.#byPrefix.get(prefix);
    if (led !== undefined && compare(leadership, led) >= 0) this.#end(prefix);
  }

  /** Ends all writers under the prefix of a partition, topic or cluster. */
  endUnder(parent: string): void {
    for (const prefix of this.#byPrefix.keys()) if (prefix.startsWith(parent)) this.#end(prefix);
  }

  #end(prefix: string): void {
    this.#byPrefix.get(prefix)?.writer.end();
    this.#byPrefix.delete(prefix);
  }
}

function compare(a: RemoteLeadership, b: RemoteLeadership): number {
  return a.leaderEpoch - b.leaderEpoch || a.brokerEpoch - b.brokerEpoch;
}
