// Ways to discard records on a guess, which the simulation must catch.

import type { PlantedBug } from "../planted/planted_bug.ts";

const LEADER = "packages/broker/features/mirroring/records/mirror_leader.ts";
const APPEND = "if (batches.length > 0) await this.#append(batches, link);";

export const SWITCH_BUGS: readonly PlantedBug[] = [
  {
    name: "empty_fetches_skip",
    file: LEADER,
    text: APPEND,
    instead: `const { config, log } = this.partition;
      if (!batches[0] && config.cleanup.compact && sentMs - this.#emptySinceMs >= STALL_MS) {
        batches.push(...fillers(this.#knownEnd, sourceEnd, Math.max(0, log.epochs.latest)));
      }
      ${APPEND}`,
    caughtBy: ["true_health", "last_copy"],
    seed: 11,
  },
  {
    name: "late_record_drops_log",
    file: LEADER,
    text: "log.logStartOffset >= log.endOffset ||",
    instead: `this.#context.clock.now() - this.#last?.maxTimestamp >
      this.partition.config.retentionMs ||`,
    caughtBy: ["last_copy"],
    seed: 63,
  },
  {
    name: "resync_without_comparison",
    file: "packages/operations/mirroring/switch/resync.ts",
    text: "const logs = await compareTopic(context, local, resync);",
    instead: "const logs = [];",
    caughtBy: ["last_copy", "no_cycle"],
    seed: 60,
  },
  {
    name: "truncation_keeps_offsets",
    file: "packages/operations/mirroring/switch/reverse.ts",
    text: "await resetDivergedGroups(reversal, compared);",
    instead: "",
    caughtBy: ["skipped_records"],
    seed: 9,
  },
];
