// odradek share-groups: lists, describes and deletes share groups, and changes their start offsets
// (kafka-share-groups).

import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags } from "../flags/connection.ts";
import { addResetTargetFlags } from "../flags/reset_targets.ts";
import { gather, integer } from "../flags/values.ts";
import {
  checkGroupsFlags,
  COMMON_ACTIONS,
  type GroupsContext,
  type GroupsFlags,
  oneAction,
  runGroupsAction,
} from "../groups/flags.ts";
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

export const shareGroups: CliCommand = {
  name: "share-groups",
  examples: [
    "odradek share-groups --list --state",
    "odradek share-groups --describe --group workers",
    "odradek share-groups --reset-offsets --group workers --topic jobs --to-earliest --execute",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--list", "list share groups; see also --state")
      .option("--describe", "show start offsets and lag, or --members or --state")
      .option("--delete", "delete empty groups with their state")
      .option("--reset-offsets", "set the start offsets of an empty group")
      .option("--delete-offsets", "delete an empty group's state for topics")
      .option("--group <name>", "a share group; repeatable", gather)
      .option("--all-groups", "all share groups")
      .option("--offsets", "with --describe: partitions with start offset and lag")
      .option("--members", "with --describe: show the members and their partitions")
      .option("--state [states]", "with --describe or --list: show the state, or filter by state")
      .option("--verbose", "with --describe: more columns")
      .option("--topic <topic[:0,1]>", "a topic, or partitions of it to reset; repeatable", gather)
      .option("--all-topics", "with --reset-offsets: all topics for which the group has state");
    addResetTargetFlags(program);
    program
      .option("--to-current", "reset to the start offset, or the latest if there is none")
      .option("--dry-run", "only show the new offsets")
      .option("--execute", "set the new offsets")
      .option("--export", "show the new offsets as CSV")
      .option("--timeout <ms>", "timeout, including retries", integer)
      .option("--json", "output as JSON");
    program.action((flags: GroupsFlags) =>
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
