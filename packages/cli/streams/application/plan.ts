// Determines what streams-application-reset changes. It changes nothing itself, so a running
// application or an invalid argument leaves the cluster as it was.

import { BrokerRefused, type DescribedMember, type Outcome, unwrap } from "@odradek/client";
import type { TypedGroup } from "@odradek/operations/groups/kinds";
import { isStreamsCommit } from "@odradek/operations/groups/streams_commits";
import { Failure } from "../../failure.ts";
import { planReset, resetTargetOf } from "../../groups/reset.ts";
import { type Planned, readOffsets } from "../../groups/reset_file.ts";
import { hasInternalName } from "../topics.ts";
import type { ApplicationContext } from "./flags.ts";

export interface ApplicationReset {
  readonly group: TypedGroup;
  /** The members that --force removes. */
  readonly members: readonly DescribedMember[];
  readonly inputOffsets: readonly Planned[];
  readonly intermediateOffsets: readonly Planned[];
  /** Input and intermediate topics that do not exist. */
  readonly missingTopics: readonly string[];
  readonly internalTopics: readonly string[];
}

export async function planApplicationReset(context: ApplicationContext): Promise<ApplicationReset> {
  const { admin, flags } = context;
  const { applicationId, inputTopics = [], intermediateTopics = [] } = flags;
  const members = await membersToRemove(context);
  const names = new Set((await admin.listTopics()).map(({ name }) => name));
  const exists = (topic: string): boolean => names.has(topic);
  const toEnd = { to: "latest", topics: scopesOf(intermediateTopics.filter(exists)) } as const;
  // The tool resets any named topic, whatever the protocol and the topology of the group.
  const group = { groupId: applicationId, type: "consumer" };
  const plan = {
    group,
    members,
    inputOffsets: await planInput(context, group, inputTopics.filter(exists)),
    intermediateOffsets: await planReset(context, group, toEnd),
    missingTopics: [...inputTopics, ...intermediateTopics].filter((topic) => !exists(topic)),
    internalTopics: await topicsToDelete(context, [...names]),
  };
  if (plan.internalTopics.length > 0 && flags.allowPartial !== true) {
    await requireAllInputs(context, plan, names);
  }
  return plan;
}

/** Throws Failure if an application of @odradek/streams could not rebuild the deleted state. */
async function requireAllInputs(
  { admin, flags }: ApplicationContext,
  { missingTopics }: ApplicationReset,
  existing: ReadonlySet<string>,
): Promise<void> {
  const { applicationId: id, inputTopics = [], intermediateTopics = [] } = flags;
  const offsets = await admin.listGroupOffsets(id);
  if (!offsets.some(isStreamsCommit)) return;
  const read = offsets.filter((one) => one.offset > 0 || isStreamsCommit(one));
  const inputs = [...new Set(read.map(({ topic }) => topic))]
    .filter((topic) => existing.has(topic) && !hasInternalName(topic, id))
    .filter((topic) => !intermediateTopics.includes(topic))
    .sort();
  const problems = [
    ...missingTopics.map((topic) => `topic ${topic} does not exist`),
    ...inputs.flatMap((topic) => (inputTopics.includes(topic) ? [] : `input ${topic} is omitted`)),
  ];
  if (problems.length === 0) return;
  const remedy = inputs.length > 0 ? `Use --input-topics ${inputs.join(",")}` : "Correct the names";
  throw new Failure(
    `Cannot reset application ${id}: ${problems.join(", ")}. Nothing was changed. ` +
      `${remedy}; --allow-partial deletes the state anyway`,
  );
}

/** Throws Failure if the group has members that must not or cannot be removed. */
async function membersToRemove(context: ApplicationContext): Promise<readonly DescribedMember[]> {
  const { admin, flags } = context;
  const { applicationId: id } = flags;
  const group = found((await admin.describeGroups([id])).get(id));
  if (group !== undefined) {
    if (group.members.length === 0 || flags.force === true) return group.members;
    throw new Failure(
      `Consumer group '${id}' is still active, with the members ${membersText(group.members)}: ` +
        "stop all instances of the application; --force removes members that have stopped",
    );
  }
  const streams = found((await admin.describeStreamsGroups([id])).get(id));
  if (streams === undefined || streams.members.length === 0) return [];
  throw new Failure(
    `Streams group '${id}' is still active, with the members ${membersText(streams.members)}: ` +
      "stop all instances of the application, and wait until their sessions expire",
  );
}

/** Undefined if the broker has no such group of the requested type. */
function found<Group>(outcome: Outcome<Group> | undefined): Group | undefined {
  const isMissing =
    outcome instanceof BrokerRefused &&
    (outcome.error === "GROUP_ID_NOT_FOUND" || outcome.error === "UNSUPPORTED_VERSION");
  return isMissing ? undefined : unwrap(outcome);
}

export function membersText(
  members: readonly Pick<DescribedMember, "memberId" | "host">[],
): string {
  return `[${members.map(({ memberId, host }) => `${memberId} at ${host}`).join(", ")}]`;
}

const scopesOf = (names: readonly string[]) => names.map((topic) => ({ topic }));

async function planInput(
  context: ApplicationContext,
  group: TypedGroup,
  topic: string[],
): Promise<Planned[]> {
  const { flags, terminal } = context;
  const { applicationId: id, fromFile } = flags;
  if (topic.length === 0) return [];
  if (fromFile === undefined) {
    return await planReset(context, group, { to: resetTargetOf(context), topics: scopesOf(topic) });
  }
  const rows = (await readOffsets(fromFile, [id], terminal))(id);
  const absent = topic.find((name) => !rows.some((row) => row.topic === name));
  if (absent !== undefined) throw new Failure(`"${fromFile}" has no offsets for topic ${absent}`);
  const offsets = rows.filter((row) => topic.includes(row.topic));
  return await planReset(context, group, { offsets });
}

async function topicsToDelete(context: ApplicationContext, names: string[]): Promise<string[]> {
  const { admin, flags, terminal } = context;
  const { applicationId: id, inputTopics = [], intermediateTopics = [], internalTopics } = flags;
  const userTopics = new Set([...inputTopics, ...intermediateTopics]);
  const inferred = names.filter((name) => hasInternalName(name, id) && !userTopics.has(name));
  if (internalTopics !== undefined) {
    const unknown = internalTopics.find((name) => !inferred.includes(name));
    if (unknown === undefined) return [...internalTopics];
    throw new Failure(
      `${unknown} in --internal-topics is not an internal topic of application ${id}: ` +
        "--dry-run without that flag lists them",
    );
  }
  // The topics of the application `shop-eu` also have the prefix of the application `shop`.
  const others = (await admin.listGroups())
    .map(({ groupId }) => groupId)
    .filter((groupId) => groupId.startsWith(`${id}-`));
  return inferred.filter((name) => {
    const owner = others.find((groupId) => name.startsWith(`${groupId}-`));
    if (owner === undefined) return true;
    const remedy = "to delete it, name it in --internal-topics";
    terminal.remark(`Keeping topic ${name}, which may belong to ${owner}; ${remedy}`, "warning");
    return false;
  });
}
