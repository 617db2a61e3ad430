// Ends transactions in the partitions that this reactor owns, and answers when the in-sync replicas
// have the markers. `writing/markers.ts` writes them.

import type { Clock } from "@odradek/base";
import type { Partition } from "../partition.ts";
import { checkWritable } from "../replica/checks.ts";
import type { EndAnswer, EndCall, EndTerms, Outcomes } from "../service.ts";
import { untilCommitted } from "./committed.ts";
import type { PartitionAccess } from "./partition_access.ts";

export class TransactionEnds {
  readonly #access: PartitionAccess;
  readonly #clock: Clock;

  constructor(access: PartitionAccess, clock: Clock) {
    this.#access = access;
    this.#clock = clock;
  }

  async answer(calls: readonly EndCall[], terms: EndTerms): Promise<Outcomes<EndAnswer>> {
    return await Promise.all(
      calls.map((call) =>
        this.#access.answer(call, (partition) => this.#end(partition, call, terms)),
      ),
    );
  }

  async #end(
    partition: Partition,
    { markers }: EndCall,
    { timeoutMs }: EndTerms,
  ): Promise<EndAnswer> {
    // The coordinator does not retry the rejection of a mirror, so only its leader may return it.
    if (partition.config.isMirror) partition.checkLeader();
    checkWritable(partition);
    const { leaderEpoch } = partition;
    const { nextOffset, refusals } = await partition.endTransactions(markers);
    const wanted = { partition, leaderEpoch, nextOffset };
    const isAnyWritten = refusals.includes(undefined);
    if (isAnyWritten) await untilCommitted(this.#access, wanted, { timeoutMs, clock: this.#clock });
    return { refusals };
  }
}
