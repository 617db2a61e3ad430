// Bugs of transactions: of their coordinator, of the leaders that store them, and of the groups
// whose offsets they commit.

import type { Patch, PlantedBug } from "./planted_bug.ts";

const TRANSACTIONS = "packages/broker/transactions";
const PRODUCERS = "packages/log/producers/producers.ts";
const GROUPS = "packages/broker/groups/apply.ts";
const PARTITION = "packages/broker/replica/replica.ts";
const DRIVER = `${TRANSACTIONS}/markers/marker_driver.ts`;
const END = `${TRANSACTIONS}/decide/end_transaction.ts`;
const FENCE = `${TRANSACTIONS}/decide/fence.ts`;
const FOLD = `${TRANSACTIONS}/fold.ts`;

/** Simulates a slow coordinator, which is legal and gives a bug time to show. */
const LATE_MARKERS: Patch = {
  file: DRIVER,
  text: "this.#options.clock.soon(() => this.#sendAll());",
  instead: "this.#options.clock.schedule(1500, () => this.#sendAll());",
};

const WHOLE = ["exactly_once", "history", "last_stable", "liveness"];

export const TRANSACTION_BUGS: readonly PlantedBug[] = [
  {
    // A coordinator that was replaced may have decided otherwise.
    name: "marker_of_older_coordinator",
    seed: 26,
    plantedIn: "focused",
    file: PRODUCERS,
    text: "    if (coordinatorEpoch < state.coordinatorEpoch) {\n",
    instead: "    if (coordinatorEpoch < 0) {\n",
    more: [
      LATE_MARKERS,
      {
        file: DRIVER,
        text: "filter(({ ending }) => !ending.isDropped)",
        instead: "slice()",
      },
      {
        file: PRODUCERS,
        text: "    checkEpoch(state, epoch);\n    // Without an open",
        instead: "    // Without an open",
      },
    ],
    caughtBy: WHOLE,
  },
  {
    // The transaction is over when all partitions have its marker.
    name: "complete_before_all_markers",
    seed: 126,
    plantedIn: "focused",
    file: `${TRANSACTIONS}/markers/ending.ts`,
    text: "    if (--this.#left === 0) this.#written.resolve();\n",
    instead: "    if (--this.#left >= 0) this.#written.resolve();\n",
    more: [
      {
        file: DRIVER,
        text: "      else failed.set(partition, error);\n",
        instead: "      else partition.ending.settled();\n",
      },
    ],
    caughtBy: WHOLE,
  },
  {
    // KIP-98: offsets count when their transaction is committed.
    name: "pending_offsets_committed",
    seed: 7,
    plantedIn: "focused",
    file: GROUPS,
    text: "  if (producerId < 0) {\n",
    instead: "  if (producerId < 0 || group.length > 0) {\n",
    caughtBy: WHOLE,
  },
  {
    // KIP-890: each transaction is confirmed for itself.
    name: "confirmation_kept_after_end",
    file: "packages/broker/partitions/serving/transaction_entry.ts",
    text: "    if (guard === undefined || guard.isConfirmed) return undefined;\n",
    instead: "    if (guard === undefined || guard.isConfirmed || !terms.adds) return undefined;\n",
    more: [
      {
        file: "packages/broker/partitions/serving/transaction_entry.ts",
        text: `    if (error !== "NONE") throw`,
        instead: `    if (error === "TRANSACTION_ABORTABLE") throw`,
      },
    ],
    caughtBy: WHOLE,
  },
  {
    // Whose transaction took too long must not go on as if nothing had happened.
    name: "epoch_kept_after_timeout",
    file: FENCE,
    text: "    epoch: raised(epoch),\n",
    instead: "    epoch,\n",
    caughtBy: WHOLE,
  },
  {
    // The new producer fences the one before.
    name: "producer_not_fenced",
    file: `${TRANSACTIONS}/decide/init_producer_id.ts`,
    text: "    return { producerId, epoch: raised(epoch), lastEpoch:",
    instead: "    return { producerId, epoch, lastEpoch:",
    caughtBy: WHOLE,
  },
  {
    // A coordinator that moves goes on where the one before has stopped.
    name: "endings_not_resumed",
    seed: 6,
    plantedIn: "focused",
    file: FOLD,
    text: " || isEnding(transaction);\n",
    instead: ";\n",
    caughtBy: WHOLE,
  },
  {
    // The record of the decision counts, not the outcome in a retried request.
    name: "abort_after_commit",
    file: END,
    text: "  if (isRepeated(known, command)) return repeated(known, command);\n",
    instead: "  if (isRepeated(known, command)) return { reply: identityOf(known) };\n",
    caughtBy: WHOLE,
  },
  {
    // Readers of committed records stop where the oldest open transaction began.
    name: "open_transactions_read",
    file: PARTITION,
    text: "    return Math.min(highWatermark, Math.max(log.logStartOffset, undecided));\n",
    instead: "    return Math.max(highWatermark, Math.min(log.logStartOffset, undecided));\n",
    caughtBy: WHOLE,
  },
  {
    // A restarted broker knows which transactions are open.
    name: "open_transactions_forgotten",
    file: PRODUCERS,
    text: "      this.#begin(state.producerId, state.transactionFirstOffset);\n",
    instead:
      "      if (state.epoch < 0) this.#begin(state.producerId, state.transactionFirstOffset);\n",
    caughtBy: WHOLE,
  },
  {
    // Readers leave out what is aborted by the list of those transactions.
    name: "aborted_not_listed",
    file: PRODUCERS,
    text: "  if (marker.isCommit || firstOffset < 0) return undefined;\n",
    instead: "  if (marker.isCommit || firstOffset < Infinity) return undefined;\n",
    caughtBy: WHOLE,
  },
  {
    // KIP-447: who is no member any more commits nothing.
    name: "offsets_of_former_members",
    seed: 97,
    plantedIn: "focused",
    file: "packages/broker/groups/classic/group_type.ts",
    text: "  memberOfGeneration(group, { memberId, groupInstanceId: instanceId,",
    instead: "  void ({ group, memberId, instanceId,",
    caughtBy: WHOLE,
  },
  {
    // A group's offsets are stable when no transaction is about to change them.
    name: "unstable_offsets_told",
    file: "packages/broker/groups/decide/fetch_offsets.ts",
    text: "  if (one === undefined || isHeld) {\n",
    instead: "  if (one === undefined) {\n",
    more: [LATE_MARKERS],
    caughtBy: WHOLE,
  },
  {
    // Some partitions of a transaction may have other leaders than others.
    name: "markers_to_one_leader",
    file: DRIVER,
    text: "      else this.#sendTo(leader, partitions);\n",
    instead: `      else if (leader === [...byLeader.keys()][0]) this.#sendTo(leader, partitions);
      else for (const { ending } of partitions) ending.settled();
`,
    caughtBy: WHOLE,
  },
];
