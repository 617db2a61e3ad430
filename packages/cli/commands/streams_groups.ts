// odradek streams-groups: lists, describes and deletes streams groups, and changes their committed
// offsets (kafka-streams-groups).

import type { CliCommand } from "../command.ts";
import { addConnectionFlags } from "../flags/connection.ts";
import { addResetTargetFlags } from "../flags/reset_targets.ts";
import { rejectFlag } from "../flags/unsupported.ts";
import { gather, integer } from "../flags/values.ts";
import { runGroupsAction } from "../groups/flags.ts";
import { deleteStreamsGroups } from "../streams/delete.ts";
import { describeStreamsGroups } from "../streams/describe.ts";
import {
  checkStreamsFlags,
  type StreamsAction,
  type StreamsContext,
  type StreamsFlags,
} from "../streams/flags.ts";
import { listStreamsGroups } from "../streams/list.ts";
import { deleteStreamsOffsets, resetStreamsOffsets } from "../streams/offsets.ts";

const ACTIONS: Readonly<Record<StreamsAction, (context: StreamsContext) => Promise<void>>> = {
  list: listStreamsGroups,
  describe: describeStreamsGroups,
  delete: deleteStreamsGroups,
  resetOffsets: resetStreamsOffsets,
  deleteOffsets: deleteStreamsOffsets,
};

const NO_TOPOLOGY =
  "Odradek stores no topology descriptions; --describe --state --json lists each subtopology's " +
  "topics";

export const streamsGroups: CliCommand = {
  name: "streams-groups",
  examples: [
    "odradek streams-groups --list --state",
    "odradek streams-groups --describe --group word-counts --members",
    "odradek streams-groups --reset-offsets --group word-counts --all-input-topics --to-earliest",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--list", "list streams groups; see also --state")
      .option("--describe", "show lag, or --members or --state")
      .option("--delete", "delete empty groups")
      .option("--reset-offsets", "reset the offsets of inactive groups")
      .option("--delete-offsets", "delete a group's committed offsets for input topics")
      .option("--group <name>", "a streams group; repeatable", gather)
      .option("--all-groups", "all streams groups")
      .option("--offsets", "with --describe: partitions with their lag")
      .option("--members", "with --describe: show the members and their tasks")
      .option("--state [states]", "with --describe or --list: show the state, or filter by state")
      .option("--verbose", "with --describe: more columns")
      .option("--input-topic <topic[:0,1]>", "a topic, or partitions of it; repeatable", gather)
      .option("--all-input-topics", "all source topics for which the group has committed offsets");
    addResetTargetFlags(program);
    program
      .option("--to-current", "reset to the committed offset, or the latest if there is none")
      .option(
        "--delete-internal-topic <topic>",
        "with --reset-offsets: also delete this internal topic; repeatable",
        gather,
      )
      .option(
        "--delete-all-internal-topics",
        "with --reset-offsets or --delete: also delete the repartition and changelog topics",
      )
      .option("--dry-run", "only show the new offsets")
      .option("--execute", "commit the new offsets")
      .option("--export", "show the new offsets as CSV")
      .option("--timeout <ms>", "timeout, including retries", integer)
      .option("--json", "output as JSON");
    rejectFlag(program, "--topology", NO_TOPOLOGY);
    program.action((flags: StreamsFlags) =>
      runGroupsAction(ACTIONS[checkStreamsFlags(flags)], flags, terminal),
    );
  },
};
