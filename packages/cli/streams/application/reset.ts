// streams-application-reset: commits new offsets for the input topics, then deletes the internal
// topics. It works for both group protocols.

import { BrokerRefused } from "@odradek/client";
import { commitGroupOffsets } from "@odradek/operations/groups/kinds";
import { Failure } from "../../failure.ts";
import { deleteTopics, undeletedText } from "../topics.ts";
import type { ApplicationContext, ApplicationFlags } from "./flags.ts";
import { type ApplicationReset, membersText, planApplicationReset } from "./plan.ts";

const DRY_RUN =
  "----Dry run displays the actions which will be performed when running Streams Reset Tool----";

/** Throws Failure if a topic is missing or could not be deleted. */
export async function resetApplication(context: ApplicationContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const isExecuted = flags.dryRun !== true;
  const print = (...lines: string[]): void => {
    for (const line of flags.json === true ? [] : lines) terminal.print(line);
  };
  const plan = await planApplicationReset(context);
  const { members, missingTopics, internalTopics } = plan;
  const offsets = [...plan.inputOffsets, ...plan.intermediateOffsets];
  if (!isExecuted) print(DRY_RUN);
  if (members.length > 0) {
    print(`Force deleting all active members in the group: ${membersText(members)}`);
    if (isExecuted) await removeMembers(context, plan);
  }
  print(...topicLines(flags, plan), ...offsetLines(flags, plan));
  // Unlike other resets, this one drops the metadata that describes the state.
  if (isExecuted) await commitGroupOffsets(admin, plan.group, offsets);
  if (offsets.length > 0) print("Done.");
  const how = flags.internalTopics === undefined ? "inferred" : "specified";
  print(`Deleting ${how} internal topics ${listText(internalTopics)}`);
  const undeletedTopics = isExecuted ? await deleteTopics(admin, internalTopics) : [];
  if (undeletedTopics.length === 0) print("Done.");
  if (flags.json === true) {
    const document = {
      isExecuted,
      removedMembers: members.map(({ memberId }) => memberId),
      offsets: offsets.map(({ groupId: group, ...rest }) => ({ group, ...rest })),
      missingTopics,
      internalTopics,
      undeletedTopics,
    };
    terminal.print(JSON.stringify(document));
    for (const topic of missingTopics) terminal.remark(`Topic ${topic} does not exist`, "bad");
  }
  for (const one of undeletedTopics)
    terminal.remark(`ERROR: deleting ${undeletedText(one)}`, "bad");
  if (missingTopics.length + undeletedTopics.length > 0) throw new Failure("");
}

async function removeMembers(
  { admin, flags }: ApplicationContext,
  { members }: ApplicationReset,
): Promise<void> {
  for (const outcome of (await admin.removeGroupMembers(flags.applicationId, members)).values()) {
    // A member's session may have expired in the meantime.
    if (outcome instanceof BrokerRefused && outcome.error !== "UNKNOWN_MEMBER_ID") throw outcome;
  }
}

function topicLines(flags: ApplicationFlags, { missingTopics }: ApplicationReset): string[] {
  const { inputTopics: input = [], intermediateTopics: intermediate = [] } = flags;
  if (input.length + intermediate.length === 0) {
    return ["No input or intermediate topics specified. Skipping seek."];
  }
  const missing = (topics: readonly string[]): string[] =>
    topics.filter((topic) => missingTopics.includes(topic));
  return [
    ...(input.length > 0 ? [`Reset-offsets for input topics ${listText(input)}`] : []),
    ...(intermediate.length > 0
      ? [`Seek-to-end for intermediate topics ${listText(intermediate)}`]
      : []),
    ...section(
      "Following input topics are not found, skipping them",
      missing(input).map((topic) => `Topic: ${topic}`),
    ),
    ...section(
      "Following intermediate topics are not found, skipping them",
      missing(intermediate).map((topic) => `Topic:${topic}`),
    ),
  ];
}

function offsetLines({ applicationId }: ApplicationFlags, plan: ApplicationReset): string[] {
  const group = `(for consumer group ${applicationId})`;
  return [
    ...section(
      `Following input topics offsets will be reset to ${group}`,
      plan.inputOffsets.map(
        ({ topic, partition, offset }) =>
          `Topic: ${topic} Partition: ${partition} Offset: ${offset}`,
      ),
    ),
    ...section(
      `Following intermediate topics offsets will be reset to end ${group}`,
      plan.intermediateOffsets.map(({ topic }) => `Topic: ${topic}`),
    ),
  ];
}

function section(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [title, ...lines];
}

function listText(names: readonly string[]): string {
  return `[${names.join(", ")}]`;
}
