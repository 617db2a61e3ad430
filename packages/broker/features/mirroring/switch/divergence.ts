// Finds the offset from which a local log diverges from a source's. Leader epochs suggest it
// (KIP-279), and the batch before it proves it, so the cost does not depend on the size of the log.

import { onAbort, type PartitionRef, safeInteger } from "@odradek/base";
import { truncationFor } from "@odradek/log";
import {
  compareBatches,
  fingerprintOf,
  type HistoryVerdict,
} from "@odradek/log/history/fingerprint";
import { CONFIG_RESOURCE, storedTopicConfigs } from "@odradek/metadata";
import { COPY_EPOCH_GAP } from "@odradek/metadata/copies";
import {
  mayCompactByDefault,
  wasFormerlyCompacted,
} from "@odradek/metadata/extensions/former_compaction";
import { ROLE_KEYS } from "@odradek/metadata/extensions/topic_role";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { Metadata } from "@odradek/protocol/messages/metadata";
import type { LogComparison } from "@odradek/protocol/messages/odradek/switches";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { readBatches } from "@odradek/protocol/records/batch";
import { isFiller } from "@odradek/protocol/records/writing/fillers";
import { Refusal } from "@odradek/protocol/refusal";
import { PartitionAccess } from "../../../partitions/serving/partition_access.ts";
import { hasIsrFetched } from "../../../replica/isr/copied_tails.ts";
import type { Replica } from "../../../replica/replica.ts";
import { uploadedEndOf } from "../../../replica/tiering.ts";
import type { MirrorContext } from "../context.ts";
import { compareRecords } from "../records/comparison.ts";
import { LocalLog } from "../records/local_log.ts";
import type { CompareCall } from "../service.ts";
import { checked, type SourceConnection } from "../source/connection.ts";
import {
  EARLIEST,
  fetchOne,
  findPartition,
  LATEST,
  listOffset,
  type SourcePartition,
} from "../source/partitions.ts";
import { SourceCluster } from "../source/source_cluster.ts";

interface LogPair {
  readonly local: LocalLog;
  readonly connection: SourceConnection;
  readonly source: SourcePartition;
}

type Divergence = Pick<LogComparison, "divergingOffset" | "isProven" | "isShownByEpochs">;

/** `running` is the source of the link, if that exists already. */
export async function compareLog(
  context: MirrorContext,
  running: SourceCluster | undefined,
  call: PartitionRef & CompareCall,
): Promise<LogComparison> {
  const replica = new PartitionAccess(context.data.partitions).find(call);
  replica.check("read");
  const local = new LocalLog(context, replica);
  const own = describeLog(replica, mayHaveCompactedReplica(context, replica));
  if (call.link === "") return own;
  // Until then, the log start offset can be too high, and the uploaded offset too low.
  if (replica.tiering !== undefined && uploadedEndOf(replica) === undefined) {
    throw new Refusal("OFFSET_NOT_AVAILABLE", "The leader has not read tiered storage yet");
  }
  if (running?.clusterId === call.sourceClusterId) return await compareWith(running, local, own);
  const closing = new AbortController();
  const unlink = onAbort(context.signal, () => closing.abort());
  try {
    const scoped = { ...context, signal: closing.signal };
    return await compareWith(
      new SourceCluster(scoped, call.link, call.sourceClusterId),
      local,
      own,
    );
  } finally {
    unlink();
    closing.abort();
  }
}

/** Other brokers can have another default policy than the leader. */
function mayHaveCompactedReplica(context: MirrorContext, { topic, topicId }: Replica): boolean {
  const image = context.metadata.newest;
  if (wasFormerlyCompacted(image, topicId)) return true;
  const hasOwnPolicy = storedTopicConfigs(image, topic)?.has("cleanup.policy") === true;
  return !hasOwnPolicy && mayCompactByDefault(image, context.config());
}

/** The comparison with a source that lacks the partition. */
function describeLog(replica: Replica, wasCompacted: boolean): LogComparison {
  const { log, leaderEpoch, origin, highWatermark, inSyncCount, inSyncMin } = replica;
  const isDecided = origin === "fenced" && log.producers.oldestOpenOffset === undefined;
  const isFinal = (isDecided || origin === "truncated") && highWatermark === log.endOffset;
  return {
    leaderEpoch,
    startOffset: log.logStartOffset,
    endOffset: log.endOffset,
    uploadedEndOffset: uploadedEndOf(replica) ?? 0,
    // With enough in-sync replicas, no other one is eligible to lead.
    isSettled: isFinal && inSyncCount >= inSyncMin && hasIsrFetched(replica),
    isCompacted:
      wasCompacted || replica.config.cleanup.compact || (log.compactedTo ?? 0) > log.logStartOffset,
    sourceEpoch: -1,
    sourceStartOffset: -1,
    sourceEndOffset: -1,
    isSourceMirror: false,
    isSourceFenced: false,
    upstreamClusterId: "",
    divergingOffset: log.logStartOffset,
    isProven: false,
    isShownByEpochs: false,
  };
}

async function compareWith(
  cluster: SourceCluster,
  local: LocalLog,
  own: LogComparison,
): Promise<LogComparison> {
  const { partition: replica } = local;
  const [topic] = (await cluster.metadata([replica.topic])).topics;
  if (topic?.errorCode === 0 && replica.partition >= topic.partitions.length) return own;
  const source = findPartition(topic, replica);
  const connection = await cluster.broker(source.leaderId);
  const pair = { local, connection, source };
  // The later requests fail if the leader epoch has changed since, as it does with the role.
  const role = await readRole(pair);
  const sourceStartOffset = await listOffset(connection, source, EARLIEST);
  const sourceEndOffset = await listOffset(connection, source, LATEST);
  const sourceEpoch = source.leaderEpoch;
  // Only the leader of a mirror does not record its own epoch.
  const isSourceMirror =
    sourceEpoch >= COPY_EPOCH_GAP && (await epochEnd(pair, sourceEpoch)).endOffset < 0;
  const from = Math.max(own.startOffset, sourceStartOffset);
  const divergence = await findDivergence(pair, from, Math.min(own.endOffset, sourceEndOffset));
  replica.check("read", own.leaderEpoch);
  return {
    ...own,
    ...role,
    ...divergence,
    sourceEpoch,
    sourceStartOffset,
    sourceEndOffset,
    isSourceMirror,
  };
}

/** Kafka reports neither key. */
async function readRole({ connection, source }: LogPair) {
  // A broker's replicas get new metadata a moment before its request handlers do.
  const request = { topics: [{ name: source.topic }], allowAutoTopicCreation: false };
  const { topics } = await connection.send(Metadata, request);
  if (findPartition(topics[0], source).leaderEpoch !== source.leaderEpoch) {
    throw new Refusal("OFFSET_NOT_AVAILABLE", "The source is changing its leader epoch");
  }
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: source.topic };
  const resources = [{ ...resource, configurationKeys: Object.values(ROLE_KEYS) }];
  const { results } = await connection.send(DescribeConfigs, { resources });
  const { configs } = checked(DescribeConfigs, results[0]);
  const read = (key: string): string => configs.find(({ name }) => name === key)?.value ?? "";
  return {
    isSourceFenced: read(ROLE_KEYS.fenced) === "true",
    upstreamClusterId: read(ROLE_KEYS.upstream),
  };
}

/** Both logs have the offsets [from, to). */
async function findDivergence(pair: LogPair, from: number, to: number): Promise<Divergence> {
  const suggested = await divergenceByEpochs(pair, to);
  const verdict = suggested > from ? await compareAt(pair, suggested - 1) : "unknown";
  if (verdict !== "different") {
    return { divergingOffset: suggested, isProven: verdict === "same", isShownByEpochs: true };
  }
  let [low, high] = [from, suggested - 1];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if ((await compareAt(pair, middle)) === "same") low = middle + 1;
    else high = middle;
  }
  return { divergingOffset: low, isProven: low > from, isShownByEpochs: false };
}

async function divergenceByEpochs(pair: LogPair, to: number): Promise<number> {
  const { epochs, logStartOffset } = pair.local.partition.log;
  for (let endOffset = to; ;) {
    // The diverged records may be deleted already, as in a repartition topic.
    const epoch = epochs.epochAt(Math.max(logStartOffset, endOffset - 1));
    if (epoch < 0 || epoch > pair.source.leaderEpoch) return endOffset;
    const theirs = await epochEnd(pair, epoch);
    if (theirs.endOffset < 0) return endOffset;
    const { offset, isAgreed } = truncationFor(theirs, { epochs, endOffset });
    if (isAgreed || offset >= endOffset) return offset;
    endOffset = offset;
  }
}

async function epochEnd({ connection, source }: LogPair, leaderEpoch: number) {
  const { topic, partition, leaderEpoch: currentLeaderEpoch } = source;
  const topics = [{ topic, partitions: [{ partition, currentLeaderEpoch, leaderEpoch }] }];
  const response = await connection.send(OffsetForLeaderEpoch, { replicaId: -1, topics });
  const end = checked(OffsetForLeaderEpoch, response.topics[0]?.partitions[0]);
  return { epoch: end.leaderEpoch, endOffset: safeInteger(end.endOffset) };
}

async function compareAt(
  { local, connection, source }: LogPair,
  offset: number,
): Promise<HistoryVerdict> {
  const { log, config } = local.partition;
  const [own] = await local.read(offset, log.endOffset, 1);
  const { records } = await fetchOne(connection, { source, offset }, 1);
  const [other] = records === null ? [] : readBatches(records);
  if (other === undefined || !other.isCrcValid()) {
    throw new Refusal("OFFSET_NOT_AVAILABLE", `The source returned no batch at offset ${offset}`);
  }
  if (own === undefined || [own, other].some((one) => one.baseOffset > offset || isFiller(one))) {
    return "unknown";
  }
  const verdict = compareBatches(fingerprintOf(own), fingerprintOf(other), config.cleanup.compact);
  if (verdict !== "unknown" || own.nextOffset !== other.nextOffset) return verdict;
  // Each cluster's cleaner rewrites a batch differently, but a record that both keep identifies it.
  const range = {
    from: own.baseOffset,
    to: own.nextOffset,
    isCompacted: true,
    compactedTo: Infinity,
  };
  const { equalRecords, difference } = compareRecords([own], [other], range);
  return equalRecords > 0 && difference === null ? "same" : "unknown";
}
