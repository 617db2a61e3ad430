// Previews an offset reset. The offsets in the preview are the ones that are committed.

import { keyOf } from "@odradek/base";
import { HttpError } from "@odradek/http";
import { kindOf, readPositions, writeGroupOffsets } from "@odradek/operations/groups/kinds";
import type { GroupPosition } from "@odradek/operations/groups/lag";
import { activeStateOf, planGroupReset, type ResetTarget } from "@odradek/operations/groups/reset";
import type { TopicScope } from "@odradek/operations/groups/topics";
import type { OperationContext } from "@odradek/operations/operation";
import { int32, integer, name, object, oneOf, optional, type ParsedBy } from "../input.ts";
import { commandLine, type RouteContext, route } from "../route.ts";
import { groupNamed } from "./groups.ts";
import { previewOf } from "./operations.ts";
import { topicNamed } from "./topics.ts";

const ROWS_MAX = 200;
/** The last time that a Date can represent. */
const TIME_MS_MAX = 8.64e15;
const RESET = object({
  groupId: name,
  topic: optional(name),
  partition: optional(int32),
  to: oneOf(["earliest", "latest", "time", "offset", "shift"]),
  /** Epoch ms, an offset, or a number of records. */
  value: optional(integer(-TIME_MS_MAX, TIME_MS_MAX)),
});
type ResetInput = ParsedBy<typeof RESET>;

const COMMANDS = {
  consumer: ["groups", "--topic", "--all-topics"],
  share: ["share-groups", "--topic", "--all-topics"],
  streams: ["streams-groups", "--input-topic", "--all-input-topics"],
} as const;

/** The target, followed by the flags that select it. */
function targetOf({ to, value = 0 }: ResetInput): [ResetTarget, ...(string | number)[]] {
  if (to === "time") return [{ timestamp: value }, "--to-datetime", new Date(value).toISOString()];
  if (to === "shift") return [{ shift: value }, `--shift-by=${value}`];
  return to === "offset" ? [value, "--to-offset", value] : [to, `--to-${to}`];
}

/** A shift of a whole topic applies to the partitions that the group knows. */
async function scopeOf(
  { topic, partition, to }: ResetInput,
  positions: readonly GroupPosition[],
  context: RouteContext,
): Promise<TopicScope | undefined> {
  if (partition !== undefined) {
    if (topic === undefined) throw new HttpError(400, "Invalid partition: it needs a topic");
    return { topic, partitions: [partition] };
  }
  if (topic === undefined) return undefined;
  const { length } = (await topicNamed(context, topic)).partitions;
  const partitions = positions.filter((one) => one.topic === topic).map((one) => one.partition);
  const isPartial = to === "shift" && partitions.length > 0 && partitions.length < length;
  return isPartial ? { topic, partitions } : { topic };
}

const planReset = route({
  input: RESET,
  needs: ({ groupId }) => [["Read", "group", groupId]],
  async run(input, context) {
    const { groupId } = input;
    const { admin } = context.cluster;
    context.groupReadings.groups.invalidate();
    const group = await groupNamed(context, groupId);
    const positions = await readPositions(admin, group);
    const current = new Map(positions.map((one) => [keyOf(one), one.offset]));
    const [to, ...targetFlags] = targetOf(input);
    const scope = await scopeOf(input, positions, context);
    const planned = await planGroupReset(context.cluster, group, { to, topics: scope && [scope] });
    const resets = planned.map((reset) => {
      return { ...reset, current: current.get(keyOf(reset)) ?? null };
    });
    const limited = resets.filter(({ requested, offset }) => requested !== offset).length;
    const state = await activeStateOf(admin, group);
    const count = `${resets.length} ${resets.length === 1 ? "partition" : "partitions"}`;
    const plan = {
      steps: resets.length === 0 ? [] : [`Set the offsets of ${count}`],
      warnings: limited === 0 ? [] : ["A target outside the log is replaced by its nearest end"],
      obstacles: state === undefined ? [] : [`The group is ${state}: stop its consumers first`],
    };
    const run = ({ cluster }: OperationContext) => writeGroupOffsets(cluster.admin, group, planned);
    const [tool, topicFlag, allFlag] = COMMANDS[kindOf(group)];
    const suffix = scope?.partitions ? `:${scope.partitions.join(",")}` : "";
    const scopeFlags = scope ? [topicFlag, scope.topic + suffix] : [allFlag];
    const words = [tool, "--reset-offsets", "--group", groupId, ...scopeFlags, ...targetFlags];
    const command = commandLine(context.options, [...words, "--execute"]);
    const title = `Reset offsets of ${groupId}`;
    const resources = [{ type: "Group", name: groupId }];
    const preview = previewOf(plan, { title, command, resources, run }, context);
    return { ...preview, resets: resets.slice(0, ROWS_MAX), total: resets.length };
  },
});

export const OFFSET_RESET_ROUTES = { "groups.planReset": planReset };
