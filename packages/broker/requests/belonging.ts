// Tells a connection whose partitions its requests concern, so that it can go on in the reactor
// that owns them: see `Affinity`.

import type { PartitionRef } from "@odradek/base";
import type { RequestContext } from "@odradek/network";
import { placeOf } from "../coordinators/route.ts";
import { GROUPS } from "../groups/coordinator_kind.ts";
import type { Services } from "./services.ts";

type Owners = Pick<Services, "ownerOf">;

/** A large prime, so that consecutive requests sample partitions from all over a session. */
const SAMPLE_STRIDE = 104_729;

/** What a request asks of a partition; undefined: the partition cannot be asked. */
interface RequestPart {
  readonly call: PartitionRef | undefined;
}

/** One partition stands for a request: a look at all of them would cost more than it tells. */
export function countOwner(
  { ownerOf }: Owners,
  { connection: { affinity }, correlationId, receivedAtMs }: RequestContext,
  parts: readonly RequestPart[],
): void {
  if (ownerOf === undefined || affinity === undefined) return;
  const call = parts[Math.abs(correlationId) % parts.length]?.call;
  if (call !== undefined) affinity.count(ownerOf(call.topicId, call.partition), receivedAtMs);
}

/** Without a session, each fetch of a consumer names all of its partitions. */
export function countFetch(
  owners: Owners,
  context: RequestContext,
  parts: readonly RequestPart[],
): void {
  // Some clients read one partition after the other.
  if (parts.length === 1) countOwner(owners, context, parts);
  else movesFor(owners, context, parts);
}

/**
 * A follower's fetch reads only `parts` of its session. The other partitions are idle on this
 * reactor. If they did not count, the connection would always be drawn to some other reactor.
 */
export function countSessionFetch(
  { ownerOf }: Owners,
  { connection: { affinity }, correlationId, receivedAtMs }: RequestContext,
  { parts, size }: { readonly parts: readonly RequestPart[]; readonly size: number },
): void {
  if (ownerOf === undefined || affinity === undefined) return;
  const part = parts[(Math.abs(correlationId) * SAMPLE_STRIDE) % size];
  if (part === undefined) return affinity.count(affinity.thread, receivedAtMs);
  const { call } = part;
  if (call !== undefined) affinity.count(ownerOf(call.topicId, call.partition), receivedAtMs);
}

/** Members send little else than heartbeats and commits on the connection to their coordinator. */
export function countCoordinator(
  { ownerOf, image }: Owners & Pick<Services, "image">,
  { connection: { affinity }, receivedAtMs }: RequestContext,
  groupId: string,
): void {
  if (ownerOf === undefined || affinity === undefined) return;
  const place = placeOf(image(), GROUPS.topic.name, groupId);
  if (place === undefined) return;
  affinity.count(ownerOf(place.topicId, place.partition.partition), receivedAtMs);
}

/** The request names all partitions that the next ones will concern. Whether it moves for them. */
export function movesFor(
  { ownerOf }: Owners,
  { connection: { affinity }, receivedAtMs }: RequestContext,
  parts: readonly RequestPart[],
): boolean {
  if (ownerOf === undefined || affinity === undefined) return false;
  const owners = parts.flatMap(({ call }) => (call ? [ownerOf(call.topicId, call.partition)] : []));
  affinity.countAll(owners, receivedAtMs);
  return affinity.destination !== undefined;
}
