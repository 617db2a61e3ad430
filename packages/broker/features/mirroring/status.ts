// Collects the state of a link from all brokers. The metadata decides which partitions there are,
// so one without a report from its current leader is "unknown", never absent.

import { idKeyOf, type NodeId } from "@odradek/base";
import { storedTopicConfigs } from "@odradek/metadata";
import { isReadOnly } from "@odradek/metadata/copies";
import {
  detachedTopics,
  isLostLink,
  lostLinkMessage,
  type MirrorLink,
  mirroredTopics,
  mirrorOf,
} from "@odradek/metadata/mirroring/state";
import { errorName } from "@odradek/protocol/errors";
import {
  type LinkStatus,
  type MirrorResult,
  PollMirror,
} from "@odradek/protocol/messages/odradek/mirrors";
import { Refusal } from "@odradek/protocol/refusal";
import { failureText, type MirrorContext, problem } from "./context.ts";

const UNKNOWN = {
  state: "unknown",
  startOffset: -1,
  highWatermark: -1,
  sourceStartOffset: -1,
  sourceEndOffset: -1,
  lagMs: -1,
  lastEpoch: -1,
  openTransactions: 0,
  sharedProducerIds: [],
  isFirstCopy: false,
  completeOffset: -1,
  oldRecords: "",
};

/** In ascending order. */
export function liveBrokers({ metadata }: MirrorContext): NodeId[] {
  const live = [...metadata.image.brokers.values()].filter(({ isFenced }) => !isFenced);
  return live.map(({ id }) => id).sort((a, b) => a - b);
}

export async function describeLink(context: MirrorContext, link: MirrorLink): Promise<LinkStatus> {
  const lostCause = isLostLink(link) ? lostLinkMessage(link.name) : undefined;
  const brokers = lostCause === undefined ? liveBrokers(context) : [];
  const reports = await Promise.all(brokers.map((id) => poll(context, id, link.name)));
  const { image } = context.metadata;
  const reported = Map.groupBy(
    reports.flatMap((one) => one.partitions),
    idKeyOf,
  );
  const partitions = mirroredTopics(image, link.name).flatMap(({ id: topicId, name, partitions }) =>
    partitions.map(({ partition, leader, leaderEpoch }) => {
      const ref = { topic: name, topicId, partition, leaderEpoch };
      const found = reported.get(idKeyOf(ref))?.find((one) => one.leaderEpoch === leaderEpoch);
      const cause = leader < 0 ? "It has no leader" : `Broker ${leader} has not reported it`;
      const status = found ?? { ...ref, ...UNKNOWN, problem: lostCause ?? cause };
      const haltReason = mirrorOf(image, name)?.haltReason;
      if (haltReason === undefined) return status;
      return { ...status, state: "halted", problem: haltReason };
    }),
  );
  const problems = reports.flatMap((one) => one.problems);
  const promoted = [...detachedTopics(image, link.name)].filter(
    ([name, { isPromoted }]) =>
      isPromoted && image.topicIds.has(name) && !isReadOnly(storedTopicConfigs(image, name)),
  );
  return {
    ...link,
    settings: { excludedGroupPattern: "", startTimeMs: -1, ...link.settings },
    partitions,
    problems: [...new Map(problems.map((one) => [one.message, one])).values()],
    promotedTopics: promoted.map(([name]) => name),
  };
}

async function poll(
  { links }: MirrorContext,
  broker: NodeId,
  link: string,
): Promise<MirrorResult<typeof PollMirror>> {
  try {
    const request = { version: 0, body: { link }, timeoutMs: 0 };
    const response = await links.ask(broker, PollMirror, request);
    if (response.errorCode !== 0) throw new Refusal(errorName(response.errorCode));
    return response;
  } catch (error) {
    const message = `Cannot read the state of broker ${broker}: ${failureText(error)}`;
    return { partitions: [], problems: [problem(message)] };
  }
}
