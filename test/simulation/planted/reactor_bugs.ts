// Bugs of nodes with several reactors.

import type { PlantedBug } from "./planted_bug.ts";

export const REACTOR_BUGS: readonly PlantedBug[] = [
  {
    // Answers come in the order of the calls, whichever reactors have given them.
    name: "answers_in_order_of_reactors",
    seed: 31003,
    file: "packages/broker/reactors/link/routes.ts",
    text: "all[place] = own[next++] as",
    instead: "all[all.filter(Boolean).length] = own[next++] as",
    caughtBy: ["acknowledged_and_synced", "high_watermark", "history", "in_sync", "replicas"],
  },
  {
    // A partition keeps its high watermark when it moves to another reactor.
    name: "move_resets_high_watermark",
    seed: 31005,
    file: "packages/broker/partitions/opening/partition_opener.ts",
    text: "      highWatermark: replica.highWatermark,",
    instead: "      highWatermark: 0,",
    caughtBy: ["one_owner"],
  },
  {
    // It also keeps its producers and their open transactions.
    name: "move_drops_producers",
    seed: 31003,
    file: "packages/log/opening/handover.ts",
    text: "    producers: producers && ProducerStates.resume(producers),",
    instead: "    producers: undefined,",
    caughtBy: ["last_stable", "history", "exactly_once"],
  },
];
