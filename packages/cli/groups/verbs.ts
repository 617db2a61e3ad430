// The parts that the verbs of consumer, share and streams groups have in common.

import { RESET_TARGET_FLAGS } from "../flags/reset_targets.ts";
import type { VerbFlag, VerbNames } from "../grammar/verbs.ts";

export const ONE_GROUP: VerbNames = { usage: "<group>", help: "a group", flag: "--group" };

export const SOME_GROUPS: VerbNames = {
  usage: "<groups...>",
  help: "one or more groups",
  flag: "--group",
  alternatives: ["--all-groups"],
};

export const LIST_FLAGS: readonly VerbFlag[] = [
  ["--state [states]", "show the state; with a value, only groups in these states"],
];

export const DESCRIBE_FLAGS: readonly VerbFlag[] = [
  "--all-groups",
  "--offsets",
  "--members",
  ["--state", "show the state of the group"],
  "--verbose",
];

export const RESET_FLAGS: readonly VerbFlag[] = [
  ...RESET_TARGET_FLAGS,
  "--to-current",
  "--dry-run",
  "--execute",
  "--export",
];
