// odradek groups: lists, describes and deletes groups of consumers, and changes what they have
// committed (kafka-consumer-groups).

import type { CliCommand } from "../command.ts";
import { addConnectionFlags } from "../flags/connection.ts";
import { addResetTargetFlags } from "../flags/reset_targets.ts";
import { gather, integer } from "../flags/values.ts";
import { deleteGroups } from "../groups/delete.ts";
import { deleteOffsets } from "../groups/delete_offsets.ts";
import { describeGroups } from "../groups/describe.ts";
import {
  actionOf,
  checkGroupsFlags,
  type GroupsAction,
  type GroupsContext,
  type GroupsFlags,
  runGroupsAction,
} from "../groups/flags.ts";
import { listGroups } from "../groups/list.ts";
import { resetOffsets } from "../groups/reset.ts";
import { validateRegex } from "../groups/validate_regex.ts";
import type { Terminal } from "../terminal.ts";

const ACTIONS: Readonly<Record<GroupsAction, (context: GroupsContext) => Promise<void>>> = {
  list: listGroups,
  describe: describeGroups,
  delete: deleteGroups,
  resetOffsets,
  deleteOffsets,
  validateRegex,
};

export const groups: CliCommand = {
  name: "groups",
  examples: [
    "odradek groups --list",
    "odradek groups --describe --group billing",
    "odradek groups --reset-offsets --group billing --topic orders --to-earliest --execute",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--list", "list consumer groups; see also --state and --type")
      .option("--describe", "show offsets and lag, or --members or --state")
      .option("--delete", "delete empty groups")
      .option("--reset-offsets", "reset the offsets of inactive groups")
      .option("--delete-offsets", "delete a group's committed offsets for topics")
      .option(
        "--validate-regex <pattern>",
        "check whether brokers accept a regular expression (RE2)",
      )
      .option("--group <name>", "a consumer group; repeatable", gather)
      .option("--all-groups", "all consumer groups")
      .option("--offsets", "with --describe: partitions with offset and lag")
      .option("--members", "with --describe: show the group members")
      .option(
        "--state [states]",
        "with --describe or --list: show the state, or filter by state",
      )
      .option("--type [types]", "with --list: show groups of all types, or of these")
      .option("--verbose", "with --describe: more columns")
      .option("--topic <topic[:0,1]>", "a topic, or partitions of it; repeatable", gather)
      .option("--all-topics", "all topics for which the group has committed offsets");
    addResetTargetFlags(program);
    program
      .option("--to-current", "reset to the committed offset, or the latest if there is none")
      .option("--dry-run", "only show the new offsets")
      .option("--execute", "commit the new offsets")
      .option("--export", "show the new offsets as CSV")
      .option("--timeout <ms>", "timeout, including retries", integer)
      .option("--json", "output as JSON");
    program.action((flags: GroupsFlags) => run(flags, terminal));
  },
};

async function run(flags: GroupsFlags, terminal: Terminal): Promise<void> {
  const action = actionOf(flags);
  checkGroupsFlags(action, flags);
  await runGroupsAction(ACTIONS[action], flags, terminal);
}
