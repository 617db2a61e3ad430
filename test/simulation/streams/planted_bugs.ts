// Bugs of @odradek/streams that its simulation must detect.

import type { PlantedBug } from "../planted/planted_bug.ts";

const caughtBy = ["streams_results"];

export const STREAMS_BUGS: readonly PlantedBug[] = [
  {
    name: "restore_reads_aborted_state",
    file: "packages/streams/runtime/changelog_reader.ts",
    text: 'reset: "fail"',
    instead: 'reset: "fail", isolationLevel: "read_uncommitted"',
    caughtBy,
  },
  {
    name: "restore_ignores_pending_offsets",
    seed: 20,
    file: "packages/streams/runtime/restore.ts",
    text: "requireStable: true",
    instead: "requireStable: false",
    caughtBy,
  },
  {
    name: "failed_transaction_keeps_state",
    seed: 2,
    file: "packages/streams/storage/store_partition.ts",
    text: "this.#cells.set(cell, cell.committed);",
    instead: "",
    caughtBy,
  },
  {
    name: "stream_time_is_not_restored",
    seed: 2,
    file: "packages/streams/storage/store_partition.ts",
    text: "restore(change: RowChange): void {",
    instead: "restore(change: RowChange): void { if (change.time < 0) return;",
    caughtBy,
  },
];
