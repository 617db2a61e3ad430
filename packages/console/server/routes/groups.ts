// Lists, describes and deletes groups of all four types.

import { nameWords } from "@odradek/base/texts/shell_word";
import { type Admin, type ListedGroup, unwrap } from "@odradek/client";
import { HttpError } from "@odradek/http";
import { executeGroupDeletion, planGroupDeletion } from "@odradek/operations/groups/deletion";
import { fetchRecordTimes } from "@odradek/operations/groups/fetch_times";
import {
  describeAnyGroup,
  kindOf,
  readPositions,
  withUncommitted,
} from "@odradek/operations/groups/kinds";
import { lagAt, withRecordAges } from "@odradek/operations/groups/lag";
import { sampleLogRanges } from "@odradek/operations/groups/log_offsets";
import { consumedTopics } from "@odradek/operations/groups/topics";
import { readQueue } from "@odradek/operations/queues/status";
import { name, object, oneOf, optional } from "../input.ts";
import { PAGING, pageOf } from "../paging.ts";
import type { PreparedTask } from "../plans.ts";
import type { GroupWithTrend } from "../readings/group_readings.ts";
import { commandLine, type NeededAcl, type RouteContext, route } from "../route.ts";
import { previewOf } from "./operations.ts";

const LAG_WAIT_MS = 500;
const TOPICS_SHOWN = 3;
const MEMBERS_MAX = 200;
const TIMESTAMP_BYTES_MAX = 4 << 20;
const UNMEASURED = {
  topics: [],
  lag: null,
  offsetsBeyondEnd: 0,
  lagSeconds: null,
  lagRate: null,
  consumeRate: null,
  catchUpSeconds: null,
  isComplete: false,
  trend: [],
} satisfies Omit<GroupWithTrend, "groupId" | "state" | "type">;

const needsDescribe = ({ groupId }: { readonly groupId: string }): NeededAcl[] => [
  ["Describe", "group", groupId],
];

/** The lag if it is measured in time, so that a slow measurement never delays the list. */
async function groupRows({ readings, groupReadings }: RouteContext) {
  const [listing, lags, others] = await Promise.all([
    groupReadings.groups.get(),
    groupReadings.lags.within(LAG_WAIT_MS),
    groupReadings.unknown(readings),
  ]);
  const groups = listing.groups.map(({ groupId, state, type }): GroupWithTrend => {
    return { ...UNMEASURED, ...lags?.get(groupId), groupId, state, type: type.toLowerCase() };
  });
  const byMessage = new Map([...others, ...listing.unknown].map((one) => [one.message, one]));
  return { groups, unknown: [...byMessage.values()] };
}

/** Throws the broker's error if the group is hidden from the user, or else 503 or 404. */
export async function groupNamed(
  { cluster, groupReadings }: RouteContext,
  groupId: string,
): Promise<ListedGroup> {
  const { groups, unknown } = await groupReadings.groups.get();
  const group = groups.find((one) => one.groupId === groupId);
  if (group !== undefined) return { ...group, type: group.type.toLowerCase() };
  if (unknown[0] !== undefined) throw new HttpError(503, unknown[0].message);
  await cluster.admin.listGroupOffsets(groupId);
  throw new HttpError(404, `Group "${groupId}" does not exist`);
}

/** `orders (0, 1), payments (2)` */
function assignmentText(assigned: readonly (readonly [string, readonly number[]])[]): string {
  return assigned
    .map(([what, partitions]) => `${what} (${partitions.toSorted((a, b) => a - b).join(", ")})`)
    .join(", ");
}

async function membersOf(admin: Admin, listed: ListedGroup) {
  const group = unwrap(await describeAnyGroup(admin, listed));
  const members = group.members.map(({ memberId, clientId, host, assignment }) => {
    const assigned =
      "activeTasks" in assignment
        ? assignment.activeTasks.map(
            (one) => [`subtopology ${one.subtopologyId}`, one.partitions] as const,
          )
        : Array.from(
            Map.groupBy(assignment, ({ topic }) => topic),
            ([topic, some]) => [topic, some.map(({ partition }) => partition)] as const,
          );
    return { memberId, clientId, host, assignment: assignmentText(assigned) };
  });
  // A consumer that fails on its first record has an assignment, but no offsets.
  const subscribed =
    "subtopologies" in group
      ? consumedTopics(group)
      : group.members.flatMap(({ assignment }) => assignment.map(({ topic }) => topic));
  return { coordinator: group.coordinator.id, members, subscribed: new Set(subscribed) };
}

const listGroups = route({
  input: object({
    ...PAGING,
    type: optional(oneOf(["classic", "consumer", "share", "streams"])),
    topic: optional(name),
  }),
  async run({ type, topic, ...paging }, context) {
    const { groups, unknown } = await groupRows(context);
    const all = groups.filter(
      (row) =>
        (type ?? row.type) === row.type && (topic === undefined || row.topics.includes(topic)),
    );
    const page = pageOf(all, paging, ({ groupId, topics }) => [groupId, ...topics]);
    const rows = page.rows.map(({ topics, ...row }) => {
      return { ...row, topics: topics.slice(0, TOPICS_SHOWN), topicCount: topics.length };
    });
    return { ...page, rows, unknown };
  },
});

const describeGroup = route({
  input: object({ groupId: name }),
  needs: needsDescribe,
  async run({ groupId }, context) {
    const group = await groupNamed(context, groupId);
    const [{ coordinator, members, subscribed }, lags] = await Promise.all([
      membersOf(context.cluster.admin, group),
      context.groupReadings.lags.within(LAG_WAIT_MS),
    ]);
    const measured = { ...UNMEASURED, ...lags?.get(groupId), ...group };
    const shown = members.slice(0, MEMBERS_MAX);
    const unknown = await context.readings.unknown();
    const topics = [...subscribed.union(new Set(measured.topics))].sort();
    return {
      ...measured,
      topics,
      unknown,
      coordinator,
      members: shown,
      memberCount: members.length,
    };
  },
});

const listOffsets = route({
  input: object({ ...PAGING, groupId: name }),
  needs: needsDescribe,
  async run({ groupId, ...paging }, context) {
    const { cluster, readings } = context;
    const group = await groupNamed(context, groupId);
    const committed = await readPositions(cluster.admin, group);
    const topics = await readings.topics.get();
    const byName = new Map(topics.map((one) => [one.name, one]));
    const { subscribed } = await membersOf(cluster.admin, group);
    const offsets = withUncommitted(committed, byName, subscribed);
    const ranges = await sampleLogRanges(cluster, offsets, { topics });
    const all = offsets.map((one) => lagAt(one, ranges));
    const page = pageOf(all, paging, ({ topic, partition }) => [`${topic}-${partition}`]);
    const aged = await withRecordAges(
      [page.rows],
      (some) => fetchRecordTimes(cluster, some, TIMESTAMP_BYTES_MAX),
      cluster.clock,
    );
    const rows = aged.flat().map(({ topic, partition, offset, endOffset, ...one }) => {
      // Beyond the end of the log, the lag is negative, as in the output of `odradek groups`.
      const isBeyondEnd = (one.offsetLag ?? 0) < 0;
      const lag = isBeyondEnd ? one.offsetLag : one.lag;
      const lagSeconds = isBeyondEnd ? null : one.lagMs && one.lagMs / 1000;
      return { topic, partition, offset, endOffset, lag, lagSeconds };
    });
    return { ...page, rows, unknown: await readings.unknown() };
  },
});

const describeQueue = route({
  input: object({ groupId: name }),
  needs: needsDescribe,
  run: ({ groupId }, { cluster }) => readQueue(cluster, groupId),
});

const COMMANDS = { consumer: "groups", share: "share-groups", streams: "streams-groups" };

const planDeletion = route({
  input: object({ groupId: name }),
  needs: ({ groupId }) => [["Delete", "group", groupId]],
  async run({ groupId }, context) {
    context.groupReadings.groups.invalidate();
    const group = await groupNamed(context, groupId);
    const replan = () => planGroupDeletion(context.cluster, group);
    const plan = await replan();
    const words = [COMMANDS[kindOf(group)], "delete", ...nameWords("--group", groupId)];
    const task: PreparedTask = {
      title: `Delete group ${groupId}`,
      command: commandLine(context.options, words),
      resources: [{ type: "Group", name: groupId }],
      replan,
      run: (running) => executeGroupDeletion(running, plan),
    };
    return previewOf(plan, task, context);
  },
});

export const GROUP_ROUTES = {
  "groups.list": listGroups,
  "groups.describe": describeGroup,
  "groups.offsets": listOffsets,
  "groups.queue": describeQueue,
  "groups.planDeletion": planDeletion,
};
