// odradek groups: lists, describes and deletes groups of consumers, and changes what they have
// committed (kafka-consumer-groups).

import type { CliCommand } from "../command.ts";
import { addConnectionFlags } from "../flags/connection.ts";
import { addResetTargetFlags } from "../flags/reset_targets.ts";
import { milliseconds } from "../flags/units.ts";
import { gather } from "../flags/values.ts";
import { addVerbs, type Verbs } from "../grammar/verbs.ts";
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
import {
  DESCRIBE_FLAGS,
  LIST_FLAGS,
  ONE_GROUP,
  RESET_FLAGS,
  SOME_GROUPS,
} from "../groups/verbs.ts";
import type { Terminal } from "../terminal.ts";

const ACTIONS: Readonly<Record<GroupsAction, (context: GroupsContext) => Promise<void>>> = {
  list: listGroups,
  describe: describeGroups,
  delete: deleteGroups,
  resetOffsets,
  deleteOffsets,
  validateRegex,
};

const VERBS: Verbs = {
  list: { help: "list consumer groups", flags: [...LIST_FLAGS, "--type"] },
  describe: {
    help: "show offsets and lag, or the members or the state",
    names: SOME_GROUPS,
    flags: DESCRIBE_FLAGS,
  },
  delete: { help: "delete empty groups", names: SOME_GROUPS, flags: ["--all-groups"] },
  "reset-offsets": {
    help: "reset the offsets of inactive groups",
    names: SOME_GROUPS,
    flags: ["--all-groups", "--topic", "--all-topics", ...RESET_FLAGS],
  },
  "delete-offsets": {
    help: "delete a group's committed offsets for topics",
    names: ONE_GROUP,
    flags: ["--topic"],
  },
  "validate-regex": {
    help: "check whether brokers accept a regular expression (RE2)",
    value: "<pattern>",
    names: { usage: "<pattern>", help: "a regular expression", flag: "--validate-regex" },
  },
};

export const groups: CliCommand = {
  name: "groups",
  examples: [
    "odradek groups list",
    "odradek groups describe billing",
    "odradek groups reset-offsets billing --topic orders --to-earliest --execute",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--group <name>", "a consumer group; repeatable", gather)
      .option("--all-groups", "all consumer groups")
      .option("--offsets", "partitions with offset and lag")
      .option("--members", "show the group members")
      .option(
        "--state [states]",
        "show the state, or filter by state",
      )
      .option("--type [types]", "show groups of all types, or of these")
      .option("--verbose", "more columns")
      .option("--topic <topic[:0,1]>", "a topic, or partitions of it; repeatable", gather)
      .option("--all-topics", "all topics for which the group has committed offsets");
    addResetTargetFlags(program);
    program
      .option("--to-current", "reset to the committed offset, or the latest if there is none")
      .option("--dry-run", "only show the new offsets")
      .option("--execute", "commit the new offsets")
      .option("--export", "show the new offsets as CSV")
      .option("--timeout <ms>", "timeout, including retries", milliseconds)
      .option("--json", "output as JSON");
    addVerbs(program, VERBS, (flags: GroupsFlags) => run(flags, terminal));
  },
};

async function run(flags: GroupsFlags, terminal: Terminal): Promise<void> {
  const action = actionOf(flags);
  checkGroupsFlags(action, flags);
  await runGroupsAction(ACTIONS[action], flags, terminal);
}
