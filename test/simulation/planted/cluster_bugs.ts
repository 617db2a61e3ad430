// Bugs of replication, of elections and of coordinators that move: what a cluster must never do,
// done all the same.

import type { PlantedBug } from "./planted_bug.ts";

const IN_SYNC = "packages/broker/replica/isr/in_sync.ts";
const REPLICA = "packages/broker/replica/replica.ts";
const CHECKS = "packages/broker/replica/isr/checks.ts";
const APPEND = "packages/broker/replica/writing/append.ts";
const FETCH = "packages/broker/replica/reading/fetch.ts";

export const CLUSTER_BUGS: readonly PlantedBug[] = [
  {
    // KIP-1242: this and the next two connect without verifying their peer.
    name: "follower_verifies_no_leader",
    file: "packages/broker/replication/leader.ts",
    text: "expected: expectedNode?.(id)",
    instead: "expected: undefined",
    caughtBy: ["wrong_node"],
  },
  {
    name: "coordinator_verifies_no_broker",
    file: "packages/broker/cluster/broker_links.ts",
    text: "expectedNode?.(to)",
    instead: "undefined",
    caughtBy: ["wrong_node"],
  },
  {
    name: "node_verifies_no_controller",
    file: "packages/controller/quorum/replicas.ts",
    text: "nodeId: to === NO_NODE ? undefined : to",
    instead: "nodeId: undefined",
    caughtBy: ["wrong_node"],
  },
  {
    // KIP-966: the high watermark waits for everybody who is in sync.
    name: "high_watermark_by_leader_alone",
    file: IN_SYNC,
    text: "    end = Math.min(end, progress.endOffset);\n",
    instead: "    end = Math.max(end, progress.endOffset);\n",
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction"],
  },
  {
    // KIP-101: what a new leader does not have goes.
    name: "follower_keeps_what_parted",
    file: "packages/broker/replication/fetched.ts",
    text: "  await truncateTo(partition, offset, leaderEpoch);\n",
    instead: "  if (leaderEpoch < 0) await truncateTo(partition, offset, leaderEpoch);\n",
    caughtBy: ["history", "liveness", "replicas"],
  },
  {
    // KIP-101: the high watermark of a follower is behind; to cut by it loses what is committed.
    name: "truncated_by_high_watermark",
    file: "packages/broker/replication/replication.ts",
    text: "    const known = this.#followed.get(partition);\n",
    instead: `    const known = this.#followed.get(partition);
    if (isFollower && partition.truncatedEpoch !== partition.leaderEpoch) {
      partition.truncatedEpoch = partition.leaderEpoch;
      void truncateTo(partition, partition.highWatermark, partition.leaderEpoch);
    }
`,
    more: [{
      file: "packages/broker/replication/replication.ts",
      text: "export class Replication",
      instead: 'import { truncateTo } from "../replica/writing/copy.ts";\nexport class Replication',
    }],
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction"],
  },
  {
    // KIP-497: who is in sync is for the controller to say.
    name: "in_sync_shrunk_without_controller",
    file: IN_SYNC,
    text: "    if (!maximal.includes(id) && !isAboutToJoin(id, progress, moment)) continue;\n",
    instead: "    if (moment.nowMs - progress.caughtUpMs > moment.lagMsMax / 10) continue;\n",
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction"],
  },
  {
    // KIP-966: while a change is under way, the larger set counts.
    name: "high_watermark_by_old_in_sync",
    seed: 14,
    plantedIn: "focused",
    file: IN_SYNC,
    text: "    if (!maximal.includes(id) && !isAboutToJoin(id, progress, moment)) continue;\n",
    instead: "    if (!replicas.isr.includes(id) || maximal.length === 0) continue;\n",
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction"],
  },
  {
    // KIP-966: min.insync.replicas is of those in sync, not of those that there should be.
    name: "min_in_sync_by_configured_replicas",
    file: CHECKS,
    text: "  if (inSyncCount >= inSyncMin) return;\n",
    instead: "  if (inSyncCount > 0) return;\n",
    more: [{
      file: REPLICA,
      text: "    if (leadership.image.isr.length < this.inSyncMin) return;\n",
      instead: "    if (leadership.image.replicas.length < this.inSyncMin) return;\n",
    }, {
      file: CHECKS,
      text: "  if (count < replica.inSyncMin) throw",
      instead: "  if (count < 0) throw",
    }],
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction"],
  },
  {
    // A record is safe when its own leader says so, not when that is none any more.
    name: "old_leader_answers",
    file: "packages/broker/partitions/serving/committed.ts",
    text: `    if (result === "not led") {\n`,
    instead: `    if (result === "not led") {\n      return;\n`,
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction"],
  },
  {
    // KIP-98: followers know producers as their leader does.
    name: "producers_forgotten_by_new_leader",
    file: REPLICA,
    text: "this.log.assignEpoch(image.leaderEpoch, startOffset);\n",
    instead: `this.log.assignEpoch(image.leaderEpoch, startOffset);
    this.log.producers.expire({ now: Number.MAX_SAFE_INTEGER }, 0);
`,
    caughtBy: ["history"],
  },
  {
    // KIP-98: what is there already is not appended again.
    name: "repeated_batch_appended",
    file: APPEND,
    text: '  if (repeated === undefined) return store(replica, stored, "any");\n',
    instead: '  if (repeated?.lastOffset !== -1) return store(replica, stored, "any");\n',
    more: [{
      file: "packages/broker/replica/writing/write_turn.ts",
      text: "    return write.repeated(batch) ?? write.add(",
      instead: "    write.repeated(batch);\n    return write.add(",
    }],
    caughtBy: ["history"],
  },
  {
    // KIP-392: a follower shows what is committed, as far as it knows.
    name: "follower_shows_uncommitted",
    file: FETCH,
    text: "  if (replicaId >= 0) return partition.log.endOffset;\n",
    instead: "  if (replicaId >= 0 || !partition.isLeader) return partition.log.endOffset;\n",
    caughtBy: ["history", "high_watermark"],
  },
  {
    // KIP-903: who fetched before it was started again may have lost what it had.
    name: "old_incarnation_in_sync",
    seed: 25,
    plantedIn: "focused",
    file: "packages/broker/replication/replication.ts",
    text: "isActive(found) && (epoch < 0 || epoch === found.epoch)",
    instead: "isActive(found) && epoch <= found.epoch",
    more: [{
      file: "packages/controller/decide/alter_partition.ts",
      text: "    const isSame = brokerEpoch < 0 || brokerEpoch === broker?.epoch;\n",
      instead: "    const isSame = brokerEpoch <= (broker?.epoch ?? -1);\n",
    }],
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction"],
  },
  {
    // KIP-966: in sync is who has everything that is committed.
    name: "anybody_may_join_in_sync",
    file: IN_SYNC,
    text: `  return progress.endOffset >= moment.highWatermark &&
    progress.endOffset >= moment.epochStartOffset &&
    moment.isEligible(id, progress.brokerEpoch);
`,
    instead: "  return moment.isEligible(id, progress.brokerEpoch);\n",
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction"],
  },
  {
    // KIP-595: a leader says where a log has parted from its own.
    name: "leader_hides_divergence",
    file: FETCH,
    text: "  return isSame ? undefined : end;\n",
    instead: "  return isSame || end.epoch >= 0 ? undefined : end;\n",
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction", "liveness"],
  },
  {
    // What a new leader has above its high watermark is not committed yet.
    name: "new_leader_commits_all_it_has",
    file: REPLICA,
    text: "this.log.assignEpoch(image.leaderEpoch, startOffset);\n",
    instead: `this.log.assignEpoch(image.leaderEpoch, startOffset);
    this.#highWatermark = startOffset;
`,
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction"],
  },
  {
    // odradek.fsync=always holds for followers, too: what they say to have must outlive power.
    name: "follower_does_not_sync",
    plantedIn: "power",
    file: "packages/broker/replication/fetcher.ts",
    text: "    for (const followed of answered) {\n",
    instead: "    for (const followed of answered.slice(0, 0)) {\n",
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction", "liveness"],
  },
  {
    // KIP-227: what a session has at rest is read again once it has moved.
    name: "moved_partition_stays_at_rest",
    file: "packages/broker/sessions/session.ts",
    text: "    this.#rouse(entry);\n    this.#woken();\n",
    instead: "    entry.rest?.end();\n    this.#woken();\n",
    caughtBy: ["history", "liveness"],
  },
  {
    // A commit is answered when it is committed.
    name: "offsets_answered_before_commit",
    file: "packages/broker/coordinators/runtime/versions.ts",
    text: "state, replies: [...replies], effects: [...effects] });\n",
    instead: "state, replies: [], effects: [] });\n      return decided;\n",
    caughtBy: ["history", "exactly_once"],
  },
  {
    // A new coordinator has read what it does not know to be committed.
    name: "offsets_told_before_current",
    seed: 68,
    plantedIn: "focused",
    file: "packages/broker/groups/fold.ts",
    text: '  mustBeCurrent: ({ type }) => type === "fetchOffsets",\n',
    instead: "  mustBeCurrent: () => false,\n",
    caughtBy: ["history"],
  },
  {
    // Nobody leads who may lack what was committed, unless the topic allows it.
    name: "leader_elected_out_of_sync",
    file: "packages/controller/decide/partition_change.ts",
    text: '  const available = election === "unclean" ? candidates.filter(isAcceptable) : [];\n',
    instead: "  const available = candidates.filter(isAcceptable);\n",
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction", "liveness"],
  },
  {
    // A broker that has started again leaves the replicas in sync until it has caught up.
    name: "restarted_stays_in_sync",
    file: "packages/controller/decide/leaders.ts",
    text: "    targetOf: ({ isr }) => ({ isr: without(isr, id), unclean: id }),\n",
    instead: "    targetOf: ({ isr }) => ({ isr }),\n",
    caughtBy: ["history", "high_watermark", "in_sync", "replicas", "compaction", "liveness"],
  },
  {
    // A snapshot stands for a log that has no record left, also for its epoch.
    name: "emptied_metadata_log_without_epoch",
    seed: 33,
    plantedIn: "focused",
    file: "packages/controller/metadata_log.ts",
    text: "  if (snapshot !== undefined && log.endOffset === snapshot.endOffset) {\n",
    instead: "  if (snapshot !== undefined && log.endOffset < 0) {\n",
    caughtBy: ["metadata_image", "liveness"],
  },
];

const TERMS = {
  file: "test/simulation/cluster/terms.ts",
  text: "export const TERMS: Terms = SAFE;\n",
} as const;

/** Terms that promise less: a checker that does not see what they cost sees nothing. */
export const CLUSTER_TERMS: readonly PlantedBug[] = [
  {
    name: "acks_1_and_unclean_elections",
    ...TERMS,
    instead: "export const TERMS: Terms = LOSING;\n",
    caughtBy: ["history"],
    says: "lost",
  },
  {
    name: "retries_without_idempotence",
    ...TERMS,
    instead: "export const TERMS: Terms = DOUBLING;\n",
    caughtBy: ["history"],
    says: "duplicate",
  },
];
