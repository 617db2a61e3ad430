// Previews an offset reset. The offsets in the preview are the ones that are committed.

import { keyOf } from "@odradek/base";
import { nameWords } from "@odradek/base/texts/shell_word";
import { HttpError } from "@odradek/http";
import { permissionObstacles } from "@odradek/operations/assessment/permissions";
import { executeReset, plannedReset, recheckReset } from "@odradek/operations/groups/execute_reset";
import { kindOf, withUncommitted } from "@odradek/operations/groups/kinds";
import type { GroupPosition } from "@odradek/operations/groups/lag";
import { planGroupReset, type ResetTarget } from "@odradek/operations/groups/reset";
import {
  type LogReading,
  readNextRecord,
  readResetEffects,
} from "@odradek/operations/groups/reset_effects";
import {
  activeGroupObstacles,
  type GroupState,
  readGroupState,
} from "@odradek/operations/groups/state";
import { checkPartition, type TopicScope } from "@odradek/operations/groups/topics";
import { counted, placeName } from "@odradek/operations/texts";
import { flag, int32, integer, name, object, oneOf, optional, type ParsedBy } from "../input.ts";
import type { PreparedTask } from "../plans.ts";
import { type RecordView, recordView, truncated } from "../records/view.ts";
import { commandLine, type RouteContext, route } from "../route.ts";
import { groupNamed } from "./groups.ts";
import { previewOf } from "./operations.ts";
import { topicNamed } from "./topics.ts";

const ROWS_MAX = 200;
const SHOWN_CHARACTERS_MAX = 400;
/** The last time that a Date can represent. */
const TIME_MS_MAX = 8.64e15;
const RESET = object({
  groupId: name,
  topic: optional(name),
  partition: optional(int32),
  /** "skip" moves one partition past the next record that its consumer receives. */
  to: oneOf(["earliest", "latest", "time", "offset", "shift", "skip"]),
  /** Epoch ms, an offset, or a number of offsets. */
  value: optional(integer(-TIME_MS_MAX, TIME_MS_MAX)),
  /** Whether the consumers have `isolation.level=read_uncommitted`. */
  readsAborted: optional(flag),
});
type ResetInput = ParsedBy<typeof RESET>;

const COMMANDS = {
  consumer: ["groups", "--topic", "--all-topics"],
  share: ["share-groups", "--topic", "--all-topics"],
  streams: ["streams-groups", "--input-topic", "--all-input-topics"],
} as const;

interface Target {
  readonly to: ResetTarget;
  readonly flags: readonly (string | number)[];
  /** The record of a skip. */
  readonly record?: RecordView;
  readonly warnings?: readonly string[];
}

function logReading({ readsAborted }: ResetInput, { cluster, signal }: RouteContext): LogReading {
  return { cluster, signal, isolationLevel: readsAborted ? "read_uncommitted" : "read_committed" };
}

async function targetOf(
  input: ResetInput,
  state: GroupState,
  context: RouteContext,
): Promise<Target> {
  const { to, value = 0 } = input;
  if (to === "skip") return await skipTarget(input, state, context);
  if (to === "time") {
    return { to: { timestamp: value }, flags: ["--to-datetime", new Date(value).toISOString()] };
  }
  if (to === "shift") return { to: { shift: value }, flags: [`--shift-by=${value}`] };
  if (to === "offset") return { to: value, flags: ["--to-offset", value] };
  return { to, flags: [`--to-${to}`] };
}

async function skipTarget(
  input: ResetInput,
  state: GroupState,
  context: RouteContext,
): Promise<Target> {
  const { topic, partition } = input;
  if (topic === undefined || partition === undefined) {
    throw new HttpError(400, "To skip a record, choose its topic and partition");
  }
  checkPartition(await topicNamed(context, topic), partition);
  const uncommitted = { topic, partition, offset: null };
  const position: GroupPosition =
    state.positions.find((one) => keyOf(one) === keyOf(uncommitted)) ?? uncommitted;
  if (position.error !== undefined) throw new HttpError(503, position.error);
  const decode = context.session.schemas.decoder();
  const next = await readNextRecord(logReading(input, context), position, async (...record) =>
    truncated(await recordView(...record, { decode }), SHOWN_CHARACTERS_MAX),
  );
  const warnings = [
    position.offset === null &&
      "The group has no offset here, so this assumes that it starts at the earliest record",
    next.followsAborted &&
      "Aborted records precede this one. A consumer with read_uncommitted gets those first",
  ].filter((warning) => warning !== false);
  const to = next.offset + 1;
  return { to, flags: ["--to-offset", to], record: next.item, warnings };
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

async function unshiftedWarnings(
  { to, partition }: ResetInput,
  offsets: readonly GroupPosition[],
  { readings }: RouteContext,
): Promise<string[]> {
  if (to !== "shift" || partition !== undefined) return [];
  const topics = new Map((await readings.topics.get()).map((one) => [one.name, one]));
  const names = withUncommitted(offsets, topics).slice(offsets.length).map(placeName);
  return names.length === 0
    ? []
    : [`Cannot shift ${counted("partition", names)} without an offset`];
}

/** A commit needs Read on the topic. */
function readObstacles({ cluster }: RouteContext, offsets: readonly GroupPosition[]) {
  const topics = new Set(offsets.map(({ topic }) => topic));
  const required = Array.from(topics, (topic) => ({ operation: "Read", topic }) as const);
  return permissionObstacles(cluster, required);
}

function commandWords({ group }: GroupState, scope: TopicScope | undefined, { flags }: Target) {
  const [tool, topicFlag, allFlag] = COMMANDS[kindOf(group)];
  const suffix = scope?.partitions ? `:${scope.partitions.join(",")}` : "";
  const scopeFlags = scope ? [topicFlag, scope.topic + suffix] : [allFlag];
  const named = nameWords("--group", group.groupId);
  return [tool, "reset-offsets", ...named, ...scopeFlags, ...flags, "--execute"];
}

const planReset = route({
  input: RESET,
  concurrencyMax: 8,
  needs: ({ groupId, topic }) => [
    ["Read", "group", groupId],
    ...(topic === undefined ? [] : [["Read", "topic", topic] as const]),
  ],
  async run(input, context) {
    const { groupId } = input;
    const { cluster } = context;
    context.groupReadings.groups.invalidate();
    const group = await groupNamed(context, groupId);
    const state = await readGroupState(cluster, group);
    const scope = await scopeOf(input, state.positions, context);
    const target = await targetOf(input, state, context);
    const offsets = await planGroupReset(cluster, group, {
      to: target.to,
      topics: scope && [scope],
    });
    const planned = await plannedReset(cluster, state, offsets);
    const shown = offsets.slice(0, ROWS_MAX);
    const effects = await readResetEffects(logReading(input, context), shown, state.positions);
    const current = new Map(state.positions.map((one) => [keyOf(one), one.offset]));
    const resets = shown.map((one) => {
      return {
        ...one,
        current: current.get(keyOf(one)) ?? null,
        effect: effects.get(keyOf(one)) ?? null,
      };
    });
    const isLimited = offsets.some(({ requested, offset }) => requested !== offset);
    const count = `${offsets.length} ${offsets.length === 1 ? "partition" : "partitions"}`;
    const plan = {
      steps: offsets.length === 0 ? [] : [`Set the offsets of ${count}`],
      warnings: [
        ...(isLimited ? ["A target outside the log is replaced by its nearest end"] : []),
        ...(await unshiftedWarnings(input, offsets, context)),
        ...(target.warnings ?? []),
      ],
      obstacles: [
        ...activeGroupObstacles(state),
        ...(await readObstacles(context, offsets)),
        ...(offsets.length === 0 ? ["The group has no committed offsets: enter a topic"] : []),
      ],
      assumptions: planned.assumptions,
    };
    const task: PreparedTask = {
      title: `Reset offsets of ${groupId}`,
      command: commandLine(context.options, commandWords(state, scope, target)),
      resources: [{ type: "Group", name: groupId }],
      replan: () => recheckReset(cluster, planned),
      run: (running) => executeReset(running, planned),
    };
    const record = target.record ?? null;
    return { ...previewOf(plan, task, context), resets, total: offsets.length, record };
  },
  shown: ({ to, partition }) => (to === "skip" ? { partition } : undefined),
});

export const OFFSET_RESET_ROUTES = { "groups.planReset": planReset };
