// What ShareFetch and ShareAcknowledge have in common: the checks of group and member, the
// acknowledgements, and the current leaders in their responses.

import { idKeyOf, type PartitionRef, safeInteger, type Uuid } from "@odradek/base";
import { shareVersion, type TopicImage } from "@odradek/metadata";
import type { RequestContext } from "@odradek/network";
import type { ShareAcknowledgeRequest } from "@odradek/protocol/messages/share_acknowledge";
import { Refusal } from "@odradek/protocol/refusal";
import { shareGroupConfig } from "../groups/share/config.ts";
import { isRefused, type Refused } from "../calls/refused.ts";
import type { AcknowledgeCall, ShareMember } from "../features/share/partitions/service.ts";
import {
  type AcknowledgementBatch,
  REJECT,
  RENEW,
} from "../features/share/partitions/state/acknowledgement.ts";
import { authorizeGroup } from "./group_requests.ts";
import { type NodeAddress, nodeEndpoints } from "./nodes.ts";
import type { Services } from "./services.ts";
import { resolveTopic, type TopicError } from "./topics.ts";

export type ShareServices = Pick<
  Services,
  "image" | "config" | "shares" | "shareSessions" | "hooks" | "quotas" | "clock" | "ownerOf"
>;

/** The fields that both requests have. */
export type ShareRequest = ShareAcknowledgeRequest;

/** A request with everything that the steps of its handler share. */
export interface IncomingShare {
  readonly services: ShareServices;
  readonly context: RequestContext;
  readonly member: ShareMember;
}

/** A partition that a request lists. */
export interface ListedPartition extends AcknowledgeCall {
  /** The error of its acknowledgements. */
  error: Refused | undefined;
}

const MEMBER_ID_LENGTH_MAX = 36;
/** Limits the time for which one request blocks a reactor. */
const LISTED_MAX = 100_000;
/** The first version that can renew locks (KIP-1222). */
const RENEW_SINCE = 2;

/** Refuses with the errors of the whole request that do not depend on its session. */
export function incomingShare(
  services: ShareServices,
  { groupId, memberId }: ShareRequest,
  context: RequestContext,
): IncomingShare {
  if (shareVersion(services.image()) < 1) {
    throw new Refusal("UNSUPPORTED_VERSION", "Share groups are disabled: share.version is 0");
  }
  if (groupId === null) throw new Refusal("INVALID_REQUEST", "The group id must not be null");
  authorizeGroup(services, context, { operation: "Read", groupId });
  if (!memberId || memberId.length > MEMBER_ID_LENGTH_MAX) {
    const expected = `expected 1 to ${MEMBER_ID_LENGTH_MAX} characters`;
    throw new Refusal("INVALID_REQUEST", `Invalid member id: ${expected}`);
  }
  return { services, context, member: { groupId, memberId } };
}

export function lockDurationOf({ services, member }: IncomingShare): number {
  return shareGroupConfig(services.config, services.image(), member.groupId).lockDurationMs;
}

/**
 * A partition that is listed twice gets the acknowledgements of both entries. Refuses a request
 * with too many entries.
 */
export function listedPartitions(
  { topics }: ShareRequest,
  forgotten: readonly { readonly partitions: readonly unknown[] }[] = [],
): ListedPartition[] {
  let count = 0;
  for (const { partitions } of topics) count += partitions.length;
  for (const { partitions } of forgotten) count += partitions.length;
  if (count > LISTED_MAX) {
    throw new Refusal(
      "INVALID_REQUEST",
      `Too many partitions: ${count}, the limit is ${LISTED_MAX}`,
    );
  }
  const listed: (ListedPartition & { batches: AcknowledgementBatch[] })[] = [];
  for (const { topicId, partitions } of topics) {
    for (const { partitionIndex: partition, acknowledgementBatches } of partitions) {
      const batches = acknowledgementBatches.map((batch) => ({
        firstOffset: safeInteger(batch.firstOffset),
        lastOffset: safeInteger(batch.lastOffset),
        types: batch.acknowledgeTypes,
      }));
      listed.push({ topicId, partition, batches, error: undefined });
    }
  }
  if (listed.length < 2) return listed;
  return Array.from(Map.groupBy(listed, idKeyOf).values(), (entries) => ({
    ...(entries[0] as ListedPartition),
    batches: entries.flatMap(({ batches }) => batches),
  }));
}

/** Authorizes the partitions of a request, and each run of them with the same topic only once. */
export class PartitionResolver {
  readonly #share: IncomingShare;
  #topicId: Uuid | undefined;
  #topic: TopicImage | TopicError = "UNKNOWN_TOPIC_ID";

  constructor(share: IncomingShare) {
    this.#share = share;
  }

  errorOf({ topicId, partition }: PartitionRef): Refused | undefined {
    const { services, context } = this.#share;
    if (topicId !== this.#topicId) {
      this.#topic = resolveTopic(services, context, { operation: "Read", name: "", id: topicId });
      this.#topicId = topicId;
    }
    if (typeof this.#topic === "string") return { refused: this.#topic };
    const exists = this.#topic.partitions[partition] !== undefined;
    return exists ? undefined : { refused: "UNKNOWN_TOPIC_OR_PARTITION" };
  }
}

/**
 * Applies the acknowledgements and sets each partition's error. Resolves with the partitions to
 * report: as in Kafka, those without acknowledgements only if others have reached the log's leader.
 */
export async function acknowledgeAll(
  share: IncomingShare,
  listed: readonly ListedPartition[],
  isRenewAck: boolean,
): Promise<readonly ListedPartition[]> {
  const resolver = new PartitionResolver(share);
  const typeMax = isRenewAck && share.context.version >= RENEW_SINCE ? RENEW : REJECT;
  const calls: ListedPartition[] = [];
  for (const one of listed) {
    const denied = resolver.errorOf(one);
    const isUnknown = denied?.refused === "UNKNOWN_TOPIC_ID";
    const detail = isUnknown ? undefined : problemOf(one.batches, typeMax);
    one.error = detail === undefined ? denied : { refused: "INVALID_REQUEST", detail };
    if (one.error === undefined && one.batches.length > 0) calls.push(one);
  }
  if (calls.length === 0) return listed.filter(({ error }) => error !== undefined);
  const outcomes = await share.services.shares.acknowledge(calls, share.member);
  for (const [i, outcome] of outcomes.entries()) {
    if (isRefused(outcome)) (calls[i] as ListedPartition).error = outcome;
  }
  return listed;
}

function problemOf(batches: readonly AcknowledgementBatch[], typeMax: number): string | undefined {
  let previousOffset = -1;
  for (const { firstOffset, lastOffset, types } of batches) {
    if (firstOffset > lastOffset || firstOffset < previousOffset) {
      return `Invalid acknowledgement of offsets ${firstOffset} to ${lastOffset}: they must ascend`;
    }
    const size = lastOffset - firstOffset + 1;
    if (types.length !== 1 && types.length !== size) {
      return `Invalid number of acknowledgement types ${types.length}: expected 1 or ${size}`;
    }
    const invalid = types.find((type) => type < 0 || type > typeMax);
    if (invalid !== undefined) {
      return `Invalid acknowledgement type ${invalid}: expected 0 to 3, or 4 with IsRenewAck`;
    }
    previousOffset = lastOffset;
  }
  return undefined;
}

interface CurrentLeader {
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

/** What Kafka sends unless the error is about leadership. It does not name broker 0. */
const NO_HINT: CurrentLeader = { leaderId: 0, leaderEpoch: 0 };

/** Collects the leaders to which a response redirects the client. */
export class LeaderHints {
  readonly #share: IncomingShare;
  readonly #leaders: number[] = [];

  constructor(share: IncomingShare) {
    this.#share = share;
  }

  leaderFor({ topicId, partition }: PartitionRef, error: Refused | undefined): CurrentLeader {
    if (error?.refused !== "NOT_LEADER_OR_FOLLOWER") return NO_HINT;
    const image = this.#share.services.image().topics.get(topicId)?.partitions[partition];
    if (image === undefined) return { leaderId: -1, leaderEpoch: -1 };
    this.#leaders.push(image.leader);
    return { leaderId: image.leader, leaderEpoch: image.leaderEpoch };
  }

  endpoints(): NodeAddress[] {
    if (this.#leaders.length === 0) return [];
    const { services, context } = this.#share;
    return nodeEndpoints(this.#leaders, services.image(), context.connection);
  }
}

/** The partitions of a response, grouped by topic. */
export class TopicResponses<Partition> {
  readonly #topics = new Map<Uuid, { topicId: Uuid; partitions: Partition[] }>();

  add(topicId: Uuid, partition: Partition): void {
    const topic = this.#topics.get(topicId);
    if (topic === undefined) this.#topics.set(topicId, { topicId, partitions: [partition] });
    else topic.partitions.push(partition);
  }

  get all(): { topicId: Uuid; partitions: Partition[] }[] {
    return [...this.#topics.values()];
  }
}
