// The flags of `streams-groups`, and their valid combinations.

import { Failure } from "../failure.ts";
import {
  checkGroupsFlags,
  COMMON_ACTIONS,
  type GroupsContext,
  type GroupsFlags,
  oneAction,
  spelling,
} from "../groups/flags.ts";

export interface StreamsFlags
  extends Omit<GroupsFlags, "topic" | "allTopics" | "type" | "validateRegex"> {
  readonly inputTopic?: readonly string[];
  readonly allInputTopics?: boolean;
  readonly deleteInternalTopic?: readonly string[];
  readonly deleteAllInternalTopics?: boolean;
}

export interface StreamsContext extends GroupsContext {
  readonly flags: StreamsFlags;
}

export type StreamsAction = (typeof COMMON_ACTIONS)[number];

/** Flags that limit or extend a change. Ignoring one would delete more or less than intended. */
const RESTRICTED: readonly (readonly [keyof StreamsFlags, readonly StreamsAction[]])[] = [
  ["inputTopic", ["resetOffsets", "deleteOffsets"]],
  ["allInputTopics", ["resetOffsets", "deleteOffsets"]],
  ["deleteInternalTopic", ["resetOffsets"]],
  ["deleteAllInternalTopics", ["resetOffsets", "delete"]],
  ["dryRun", ["resetOffsets"]],
];

const EXCLUSIVE = [
  ["inputTopic", "allInputTopics"],
  ["deleteInternalTopic", "deleteAllInternalTopics"],
] as const;

/** Returns the action. Throws Failure if flags are missing or conflict. */
export function checkStreamsFlags(flags: StreamsFlags): StreamsAction {
  const action = oneAction(flags, COMMON_ACTIONS);
  for (const [name, actions] of RESTRICTED) {
    if (flags[name] === undefined || actions.includes(action)) continue;
    throw new Failure(`${spelling(name)} requires ${actions.map(spelling).join(" or ")}`);
  }
  for (const [a, b] of EXCLUSIVE) {
    if (flags[a] === undefined || flags[b] === undefined) continue;
    throw new Failure(`${spelling(a)} cannot be used with ${spelling(b)}`);
  }
  const topic = flags.allInputTopics === true ? [] : flags.inputTopic;
  const scope = "--input-topic or --all-input-topics";
  const names = { toDelete: scope, toReset: scope };
  checkGroupsFlags(action, topic === undefined ? flags : { ...flags, topic }, names);
  return action;
}
