// Bugs that show only with failing disks, stalled threads, replaced volumes or an old cluster.

import type { PlantedBug } from "./planted_bug.ts";

const OUTAGE = "packages/broker/partitions/offline/outage.ts";
const WATCHDOG = "packages/node/watchdog/watchdog.ts";
const LOSSES = ["history", "high_watermark", "in_sync", "replicas", "compaction"];

export const DURABILITY_BUGS: readonly PlantedBug[] = [
  {
    // A replica that cannot be written leaves the ISR, so that another one leads.
    name: "full_leader_keeps_leading",
    seed: 70,
    plantedIn: "focused",
    file: OUTAGE,
    text: "const HANDOVER_MS = 2000;\n",
    instead: "const HANDOVER_MS = Infinity;\n",
    caughtBy: ["liveness"],
    says: "Unavailable",
  },
  {
    // It returns by itself when its volume has free space again.
    name: "unwritable_replica_never_returns",
    seed: 70,
    plantedIn: "focused",
    file: OUTAGE,
    text: "const RETURN_MS = 5000;\n",
    instead: "const RETURN_MS = Infinity;\n",
    caughtBy: ["liveness"],
  },
  {
    // A quorum leader that cannot sync its log resigns.
    name: "hung_controller_keeps_leading",
    file: "packages/raft/steps/handle.ts",
    text: "{ isDiskStalled: event.isStalled }",
    instead: "{ isDiskStalled: false }",
    caughtBy: ["liveness"],
    says: "Unavailable",
  },
  {
    // A broker whose disk hangs stops its heartbeats, and is fenced.
    name: "heartbeats_despite_hung_disk",
    file: WATCHDOG,
    text: "    return this.#options.standstill() ?? stall?.description;\n",
    instead: "    return this.#options.standstill();\n",
    caughtBy: ["liveness"],
    says: "Unavailable",
  },
  {
    // So does a broker with a stalled thread.
    name: "heartbeats_despite_stalled_thread",
    plantedIn: "focused",
    file: WATCHDOG,
    text: "    return this.#options.standstill() ?? stall?.description;\n",
    instead: "    return stall?.description;\n",
    caughtBy: ["liveness"],
    says: "Unavailable",
  },
  {
    // Where responses wait for a sync, consumers wait for it too.
    name: "high_watermark_before_sync",
    plantedIn: "power",
    file: "packages/broker/replica/replica.ts",
    text: "    let end = log.confirm();\n",
    instead: "    let end = log.endOffset;\n",
    caughtBy: ["high_watermark"],
  },
  {
    // An append is confirmed when its frame is on disk, not when it is written.
    name: "response_before_journal_sync",
    plantedIn: "power",
    file: "packages/log/journal/journal.ts",
    text: "      await syncing;\n",
    instead: "      if (syncing) writers.forEach((end, w) => w.committed(end));\nawait syncing;\n",
    caughtBy: LOSSES,
  },
  {
    // A truncation invalidates the journal's entries first.
    name: "replay_across_truncation",
    plantedIn: "power",
    file: "packages/log/truncation.ts",
    text: "    if (core.confirmation !== undefined) await core.endGeneration();\n",
    instead: "",
    caughtBy: ["journal"],
  },
  {
    // After a power loss, a gap behind a rolled segment is a lost write and not compaction's.
    name: "lost_write_taken_for_compaction",
    file: "packages/log/opening/recovery.ts",
    text: "        return validBytes >= mark;\n",
    instead: "        return true;\n",
    caughtBy: ["compaction"],
  },
  {
    // A broker that finds a partition on two disks keeps the newer copy.
    name: "first_of_two_copies_opened",
    seed: 22,
    plantedIn: "focused",
    file: "packages/broker/identity/duplicates.ts",
    text: "bestCopies(copies, last, assignment.replicas.length > 1)",
    instead: "copies.slice(0, 1)",
    caughtBy: LOSSES,
  },
  {
    // A copy of a running node's directory lacks what that node wrote afterwards.
    name: "stale_copy_taken_for_original",
    seed: 31006,
    file: "packages/log/directories/copy_mark.ts",
    text: "  return { stoppedEpoch: Number(epoch) };\n",
    instead: "  return undefined;\n",
    caughtBy: LOSSES,
  },
  {
    // The scrubber verifies the CRC of every batch.
    name: "flipped_bit_not_found",
    seed: 11,
    file: "packages/log/scrub/segment_reader.ts",
    text: "batch.isCrcValid() && batch.isFrom(0)",
    instead: "batch.isFrom(0)",
    caughtBy: ["scrubbing"],
  },
  {
    // A producer that has exhausted its epochs may use its next id before the markers are written.
    name: "next_producer_id_rejected",
    seed: 31012,
    file: "packages/broker/transactions/decide.ts",
    text: "  if (producerId === known.nextProducerId) throw",
    instead: "  if (producerId === -2) throw",
    caughtBy: ["age"],
  },
];
