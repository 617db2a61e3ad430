// Ends transactions in the partitions that this reactor owns, and answers when the in-sync replicas
// have the markers. `replica/writing/markers.ts` writes them.

import { type CallOutcome, refusedBy } from "../../calls/refused.ts";
import type { Replica } from "../../replica/replica.ts";
import { endTransactions } from "../../replica/writing/markers.ts";
import type { EndAnswer, EndCall, EndTerms, MaybePromise, Outcomes } from "../service.ts";
import type { WaitingRequests } from "../../calls/waiting_requests.ts";
import { untilCommitted } from "./committed.ts";
import type { PartitionAccess } from "./partition_access.ts";

export class TransactionEnds {
  readonly #access: PartitionAccess;
  readonly #requests: WaitingRequests;

  constructor(access: PartitionAccess, requests: WaitingRequests) {
    this.#access = access;
    this.#requests = requests;
  }

  async answer(calls: readonly EndCall[], terms: EndTerms): Promise<Outcomes<EndAnswer>> {
    const outcomes = calls.map((call) => {
      let partition: Replica | undefined;
      try {
        partition = this.#access.find(call);
        return this.#end(partition, call, terms);
      } catch (error) {
        return partition === undefined ? refusedBy(error) : this.#access.refused(partition, error);
      }
    });
    const mustWait = outcomes.some((outcome) => outcome instanceof Promise);
    return mustWait ? await Promise.all(outcomes) : (outcomes as Outcomes<EndAnswer>);
  }

  #end(
    partition: Replica,
    { markers }: EndCall,
    { timeoutMs }: EndTerms,
  ): MaybePromise<CallOutcome<EndAnswer>> {
    partition.check("endTransaction");
    const { leaderEpoch } = partition;
    const ended = endTransactions(partition, markers);
    if (!(ended instanceof Promise) && partition.highWatermark >= ended.nextOffset) {
      return { refusals: ended.refusals };
    }
    return this.#access.attempt(partition, async () => {
      const { nextOffset, refusals } = await ended;
      // A fenced partition rejects the retry of a marker, which may not be committed yet.
      if (refusals.includes(undefined) || partition.origin === "fenced") {
        const target = { partition, leaderEpoch, nextOffset };
        await untilCommitted(this.#access, target, { timeoutMs, requests: this.#requests });
      }
      return { refusals };
    });
  }
}
