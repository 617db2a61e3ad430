// odradek share-groups: lists, describes and deletes share groups, and changes their start offsets
// (kafka-share-groups).

import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags } from "../flags/connection.ts";
import { addResetTargetFlags } from "../flags/reset_targets.ts";
import { milliseconds } from "../flags/units.ts";
import { gather } from "../flags/values.ts";
import { addVerbs, type Verbs } from "../grammar/verbs.ts";
import {
  checkGroupsFlags,
  COMMON_ACTIONS,
  type GroupsContext,
  type GroupsFlags,
  oneAction,
  runGroupsAction,
} from "../groups/flags.ts";
import {
  DESCRIBE_FLAGS,
  LIST_FLAGS,
  ONE_GROUP,
  RESET_FLAGS,
  SOME_GROUPS,
} from "../groups/verbs.ts";
import { deleteShareGroups } from "../share_groups/delete.ts";
import { describeShareGroups } from "../share_groups/describe.ts";
import { listShareGroups } from "../share_groups/list.ts";
import { deleteShareOffsets, resetShareOffsets } from "../share_groups/offsets.ts";

const ACTIONS = {
  list: listShareGroups,
  describe: describeShareGroups,
  delete: deleteShareGroups,
  resetOffsets: resetShareOffsets,
  deleteOffsets: deleteShareOffsets,
} as const satisfies Record<string, (context: GroupsContext) => Promise<void>>;

type ShareAction = keyof typeof ACTIONS;

const VERBS: Verbs = {
  list: { help: "list share groups", flags: LIST_FLAGS },
  describe: {
    help: "show start offsets and lag, or the members or the state",
    names: SOME_GROUPS,
    flags: DESCRIBE_FLAGS,
  },
  delete: {
    help: "delete empty groups with their state",
    names: SOME_GROUPS,
    flags: ["--all-groups"],
  },
  "reset-offsets": {
    help: "set the start offsets of an empty group",
    names: ONE_GROUP,
    flags: ["--topic", "--all-topics", ...RESET_FLAGS],
  },
  "delete-offsets": {
    help: "delete an empty group's state for topics",
    names: ONE_GROUP,
    flags: [["--topic <topic>", "a topic; repeatable"]],
  },
};

export const shareGroups: CliCommand = {
  name: "share-groups",
  examples: [
    "odradek share-groups list --state",
    "odradek share-groups describe workers",
    "odradek share-groups reset-offsets workers --topic jobs --to-earliest --execute",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--group <name>", "a share group; repeatable", gather)
      .option("--all-groups", "all share groups")
      .option("--offsets", "partitions with start offset and lag")
      .option("--members", "show the members and their partitions")
      .option("--state [states]", "show the state, or filter by state")
      .option("--verbose", "more columns")
      .option("--topic <topic[:0,1]>", "a topic, or partitions of it to reset; repeatable", gather)
      .option("--all-topics", "all topics for which the group has state");
    addResetTargetFlags(program);
    program
      .option("--to-current", "reset to the start offset, or the latest if there is none")
      .option("--dry-run", "only show the new offsets")
      .option("--execute", "set the new offsets")
      .option("--export", "show the new offsets as CSV")
      .option("--timeout <ms>", "timeout, including retries", milliseconds)
      .option("--json", "output as JSON");
    addVerbs(program, VERBS, (flags: GroupsFlags) =>
      runGroupsAction(ACTIONS[checkedAction(flags)], flags, terminal),
    );
  },
};

/** Throws Failure if flags conflict, or the action lacks one. */
function checkedAction(flags: GroupsFlags): ShareAction {
  const action = oneAction(flags, COMMON_ACTIONS);
  if (action === "resetOffsets" && flags.group?.length !== 1) {
    throw new Failure("--reset-offsets takes one --group");
  }
  if (action === "delete" && (flags.topic ?? flags.allTopics) !== undefined) {
    throw new Failure("--delete deletes whole groups: use --delete-offsets for topics");
  }
  checkGroupsFlags(action, flags);
  return action;
}
