// Bugs of @odradek/streams that its simulation must detect.

import type { PlantedBug } from "../planted/planted_bug.ts";

const caughtBy = ["streams_results"];
/** Wrong state can also stop an instance, which finds that its checksum differs. */
const caughtInState = [...caughtBy, "no_bugs"];

export const STREAMS_BUGS: readonly PlantedBug[] = [
  {
    name: "restore_reads_aborted_state",
    file: "packages/streams/runtime/changelog_reader.ts",
    text: 'reset: "fail"',
    instead: 'reset: "fail", isolationLevel: "read_uncommitted"',
    caughtBy: caughtInState,
  },
  {
    name: "restore_ignores_pending_offsets",
    seed: 1,
    file: "packages/streams/runtime/restore.ts",
    text: "requireStable: true",
    instead: "requireStable: false",
    // After a mismatch, a restore fetches the offsets again in two places, which hides the bug.
    more: [
      {
        file: "packages/streams/runtime/restore.ts",
        text: "isReread = false",
        instead: "isReread = true",
      },
      { file: "packages/streams/runtime/restore.ts", text: "!isSuspect ||", instead: "true ||" },
    ],
    caughtBy: caughtInState,
  },
  {
    name: "failed_transaction_keeps_state",
    seed: 2,
    file: "packages/streams/storage/store_partition.ts",
    text: "this.#cells.set(cell, cell.committed);",
    instead: "",
    caughtBy: caughtInState,
  },
  {
    name: "time_ignores_upstream_tasks",
    file: "packages/streams/time/group_time.ts",
    text: ".advance(ceiling, stages)",
    instead: ".advance(ceiling, [])",
    caughtBy,
  },
  {
    name: "time_ignores_open_windows",
    file: "packages/streams/time/group_time.ts",
    text: "report.time?.results?.[name] ?? NEVER",
    instead: "NEVER",
    caughtBy,
  },
  {
    name: "time_overtakes_unread_records",
    file: "packages/streams/time/task_time.ts",
    text: " && ahead[0].end <= (input.offset ?? -1)",
    instead: "",
    caughtBy,
  },
  {
    name: "steps_of_one_key_overlap",
    file: "packages/streams/runtime/step_queue.ts",
    text: "if (key === undefined) return true;",
    instead: "return true;",
    caughtBy,
  },
];
