// odradek streams-groups: lists, describes and deletes streams groups, and changes their committed
// offsets (kafka-streams-groups).

import type { CliCommand } from "../command.ts";
import { addConnectionFlags } from "../flags/connection.ts";
import { addResetTargetFlags } from "../flags/reset_targets.ts";
import { milliseconds } from "../flags/units.ts";
import { rejectFlag } from "../flags/unsupported.ts";
import { gather } from "../flags/values.ts";
import { addVerbs, type Verbs } from "../grammar/verbs.ts";
import { runGroupsAction } from "../groups/flags.ts";
import {
  DESCRIBE_FLAGS,
  LIST_FLAGS,
  ONE_GROUP,
  RESET_FLAGS,
  SOME_GROUPS,
} from "../groups/verbs.ts";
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
  "Odradek stores no topology descriptions; describe --state --json lists each subtopology's " +
  "topics";

const VERBS: Verbs = {
  list: { help: "list streams groups", flags: LIST_FLAGS },
  describe: {
    help: "show lag, or the members or the state",
    names: SOME_GROUPS,
    flags: DESCRIBE_FLAGS,
  },
  delete: {
    help: "delete empty groups",
    names: SOME_GROUPS,
    flags: ["--all-groups", "--delete-all-internal-topics"],
  },
  "reset-offsets": {
    help: "reset the offsets of inactive groups",
    names: SOME_GROUPS,
    flags: [
      "--all-groups",
      "--input-topic",
      "--all-input-topics",
      ...RESET_FLAGS,
      "--delete-internal-topic",
      "--delete-all-internal-topics",
    ],
  },
  "delete-offsets": {
    help: "delete a group's committed offsets for input topics",
    names: ONE_GROUP,
    flags: ["--input-topic", "--all-input-topics"],
  },
};

export const streamsGroups: CliCommand = {
  name: "streams-groups",
  examples: [
    "odradek streams-groups list --state",
    "odradek streams-groups describe word-counts --members",
    "odradek streams-groups reset-offsets word-counts --all-input-topics --to-earliest",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--group <name>", "a streams group; repeatable", gather)
      .option("--all-groups", "all streams groups")
      .option("--offsets", "partitions with their lag")
      .option("--members", "show the members and their tasks")
      .option("--state [states]", "show the state, or filter by state")
      .option("--verbose", "more columns")
      .option("--input-topic <topic[:0,1]>", "a topic, or partitions of it; repeatable", gather)
      .option("--all-input-topics", "all source topics for which the group has committed offsets");
    addResetTargetFlags(program);
    program
      .option("--to-current", "reset to the committed offset, or the latest if there is none")
      .option(
        "--delete-internal-topic <topic>",
        "also delete this internal topic; repeatable",
        gather,
      )
      .option("--delete-all-internal-topics", "also delete the repartition and changelog topics")
      .option("--dry-run", "only show the new offsets")
      .option("--execute", "commit the new offsets")
      .option("--export", "show the new offsets as CSV")
      .option("--timeout <ms>", "timeout, including retries", milliseconds)
      .option("--json", "output as JSON");
    rejectFlag(program, "--topology", NO_TOPOLOGY);
    addVerbs(program, VERBS, (flags: StreamsFlags) =>
      runGroupsAction(ACTIONS[checkStreamsFlags(flags)], flags, terminal),
    );
  },
};
