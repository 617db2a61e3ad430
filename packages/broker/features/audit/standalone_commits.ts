// An offset reset is the same request as the commit of a consumer that assigns its own partitions.
// They differ only in their pattern: such a consumer keeps advancing the same partitions on one
// connection, and does not send the requests with which admin clients prepare a reset.

import type { ConnectionFacts, Endpoint, RequestContext } from "@odradek/network";
import type { ConsumerGroupDescribeRequest } from "@odradek/protocol/messages/consumer_group_describe";
import type { DescribeGroupsRequest } from "@odradek/protocol/messages/describe_groups";
import type { OffsetCommit, OffsetCommitRequest } from "@odradek/protocol/messages/offset_commit";
import type { ResponseDraft } from "@odradek/protocol/schema/mod";

/** Kafka's Admin API has "adminclient" in its default client id. */
const ADMIN_CLIENT_ID = /adminclient|^odradek-console$/i;
/** The first commits of a run are audited, since an operator may correct a reset. */
const AUDITED_COMMITS = 3;
/** A longer pause ends a run, unless the connection is known to be a consumer's. */
const PAUSE_MS_MAX = 120_000;
/** Characters of the keys of one connection: about 20,000 partitions. */
const KEYS_LENGTH_MAX = 1 << 20;

interface CommitRun {
  readonly offset: bigint;
  readonly atMs: number;
  readonly count: number;
}

interface ConnectionRuns {
  readonly byPartition: Map<string, CommitRun>;
  keysLength: number;
}

const JAVA = "apache-kafka-java";

const runsByConnection = new WeakMap<ConnectionFacts, ConnectionRuns>();

/** Java's consumers commit on a connection of their own, which never looks up a coordinator. */
const javaAdmins = new WeakSet<ConnectionFacts>();
/** The group that a connection has last described, as tools do to see that it has no members. */
const describedGroups = new WeakMap<ConnectionFacts, string | undefined>();

function noteDescribed(groups: readonly string[], connection: ConnectionFacts): void {
  if (groups.length === 1) describedGroups.set(connection, groups[0]);
}

const PREPARATIONS: Readonly<Record<string, (request: never, from: ConnectionFacts) => unknown>> = {
  FindCoordinator: (_, from) => from.software?.name === JAVA && javaAdmins.add(from),
  DescribeGroups: ({ groups }: DescribeGroupsRequest, from) => noteDescribed(groups, from),
  ConsumerGroupDescribe: ({ groupIds }: ConsumerGroupDescribeRequest, from) =>
    noteDescribed(groupIds, from),
};

/** Observes the APIs that precede a reset. Other endpoints are returned as they are. */
export function notingResets(endpoint: Endpoint): Endpoint {
  const note = PREPARATIONS[endpoint.api.name];
  if (note === undefined) return endpoint;
  return {
    ...endpoint,
    handle(request, context) {
      note(request as never, context.connection);
      return endpoint.handle(request, context);
    },
  };
}

/** Remembers the stored offsets, and returns whether there are some and all continue a run. */
export function isConsumerProgress(
  { groupId, topics }: OffsetCommitRequest,
  response: ResponseDraft<typeof OffsetCommit>,
  { connection, clientId, receivedAtMs: atMs }: RequestContext,
): boolean {
  if (ADMIN_CLIENT_ID.test(clientId ?? "") || javaAdmins.has(connection)) return false;
  const isPrepared = describedGroups.get(connection) === groupId;
  if (isPrepared) describedGroups.delete(connection);
  let runs = runsByConnection.get(connection);
  if (runs === undefined || runs.keysLength > KEYS_LENGTH_MAX) {
    runs = { byPartition: new Map(), keysLength: 0 };
    runsByConnection.set(connection, runs);
  }
  // The response lists the partitions in the order of the request.
  const results = response.topics.flatMap(({ partitions }) => partitions).values();
  // Flink commits once per checkpoint, which can be many minutes apart.
  const pauseMsMax = connection.software?.name === JAVA ? Infinity : PAUSE_MS_MAX;
  let shortest: number | undefined;
  for (const { name, topicId, partitions } of topics) {
    for (const { partitionIndex, committedOffset: offset } of partitions) {
      if (results.next().value?.errorCode !== 0) continue;
      const key = `${name || topicId} ${partitionIndex} ${groupId}`;
      const last = runs.byPartition.get(key);
      if (last === undefined) runs.keysLength += key.length;
      const continues = last && offset >= last.offset && atMs - last.atMs <= pauseMsMax;
      const count = continues ? last.count + 1 : 1;
      runs.byPartition.set(key, { offset, atMs, count });
      shortest = Math.min(shortest ?? count, count);
    }
  }
  return !isPrepared && (shortest ?? 0) > AUDITED_COMMITS;
}
