// Bugs of retention, compaction and deletion, which only the administrator brings out.

import type { PlantedBug } from "./planted_bug.ts";

const TASKS = "packages/log/tasks/log_tasks.ts";
const RETENTION = "packages/broker/replica/writing/removal.ts";

export const UPKEEP_BUGS: readonly PlantedBug[] = [
  {
    // Retention removes the segments that had expired before it waited for the write queue.
    name: "retention_uses_stale_decision",
    seed: 2,
    plantedIn: "upkeep",
    file: RETENTION,
    text: "undefined : removeInTurn(replica);",
    instead:
      "undefined : removeInTurn(replica)" +
      ".then(() => replica.isGone || replica.log.removeFirst(found));",
    caughtBy: ["removals"],
  },
  {
    // The deletion of a replica neither cancels its compaction nor waits for it.
    name: "compaction_outlives_topic",
    file: TASKS,
    text: "await cancelAll(this.#tasks, CLOSED);",
    instead: 'await cancelAll(this.#tasks.filter(({ kind }) => kind !== "compaction"), CLOSED);',
    more: [
      {
        file: "packages/broker/replica/replica.ts",
        text: 'void this.log.tasks.cancel("the replica is out of service");',
        instead: "",
      },
    ],
    caughtBy: ["open_files"],
  },
  {
    // A round continues after the topic has returned to cleanup.policy=delete.
    name: "compaction_outlives_policy",
    file: "packages/log/log.ts",
    text: "isSameCleanup(before, config)",
    instead: "true",
    caughtBy: ["removals"],
  },
  {
    // Retention removes segments during a round, which is then discarded.
    name: "retention_discards_compaction",
    seed: 99,
    plantedIn: "focused",
    file: "packages/log/removal.ts",
    text: "  if (core.tasks.isRewriting) return [];",
    instead: `  if (core.tasks.isRewriting && !core.durability.isIdle) return [];
  if (segments.length > 0) core.tasks.cancel("its log has lost segments");`,
    more: [
      {
        file: RETENTION,
        text: "replica.isGone || replica.log.tasks.isRewriting",
        instead: "replica.isGone",
      },
    ],
    caughtBy: ["compaction_progress"],
  },
  {
    // Only dirty segments make a log due.
    name: "idle_tombstones_stay",
    file: "packages/log/compaction/range.ts",
    text: "!isExpiryDue(terms)",
    instead: "true",
    caughtBy: ["compaction_progress"],
  },
  {
    // A deleted log keeps the descriptors of its newest segment.
    name: "segment_outlives_log",
    file: "packages/log/tasks/closing.ts",
    text: "of core.segments) await segment.close();",
    instead: "of core.segments.slice(0, -1)) await segment.close();",
    caughtBy: ["open_files"],
  },
];
