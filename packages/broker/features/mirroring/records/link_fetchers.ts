// Copies the records of one link on one reactor: looks up the source's leaders of the mirrored
// partitions that it leads, runs fetchers for each of those, and stores halts.

import { ZERO_UUID } from "@odradek/base";
import { isSameTopic, type Mirror, type MirrorLink } from "@odradek/metadata/mirroring/state";
import { RareLines } from "@odradek/network";
import type { SpareBuffers } from "@odradek/network/incoming/spare_buffers";
import { errorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../../../replica/replica.ts";
import { FetcherMemory } from "../../../replication/fetcher_memory.ts";
import { delay, failureText, Halt, type MirrorContext, updateMirror } from "../context.ts";
import type { LinkReport } from "../service.ts";
import { findPartition, type SourcePartition } from "../source/partitions.ts";
import type { SourceCluster, SourceMetadata } from "../source/source_cluster.ts";
import { TopicIdCheck } from "../source/topic_ids.ts";
import { FetchSizes } from "./fetch_sizes.ts";
import { SourceFetcher } from "./fetcher.ts";
import { MirrorLeader } from "./mirror_leader.ts";
import { OldRecords } from "./old_records.ts";
import type { ProgressFiles } from "./progress_file.ts";
import { LinkRateLimit } from "./rate_limit.ts";

const ROUTING_INTERVAL_MS = 200;
const OLD_RECORDS_INTERVAL_MS = 5000;
/** A deposed leader of the source returns no error, so all leaders are looked up this often. */
const METADATA_AGE_MS_MAX = 5000;
/** A broker handles one request of a connection at a time, so only several can overlap. */
const FETCHERS_PER_BROKER = 4;
/** A throttled link gets a fetcher for each multiple of this rate. */
const FETCHER_BYTES_PER_SECOND = 1024 * 1024;

export class LinkFetchers {
  readonly #context: MirrorContext;
  readonly #cluster: SourceCluster;
  readonly #spares: SpareBuffers;
  readonly #rate: LinkRateLimit;
  readonly #lines: RareLines;
  readonly #leaders = new Map<Replica, MirrorLeader>();
  /** By the id of the source's broker. */
  readonly #fetchers = new Map<number, Set<SourceFetcher>>();
  readonly #topicIds = new Map<number, TopicIdCheck>();
  readonly #progress: ProgressFiles;
  readonly #oldRecords: OldRecords;
  readonly #sizes: FetchSizes;
  #refreshAtMs = 0;
  #errors = 0;

  constructor(context: MirrorContext, cluster: SourceCluster, progress: ProgressFiles) {
    this.#progress = progress;
    this.#context = context;
    this.#cluster = cluster;
    const memory = context.reactor.fetcherMemory ?? new FetcherMemory(context.clock);
    this.#spares = memory.spares;
    this.#sizes = new FetchSizes(memory.responseBytes);
    this.#lines = new RareLines(context.clock, context.logger);
    // Each reactor gets an equal share of the broker's rate.
    const { reactorsInUse } = context.reactor.shared;
    const share = (): number => (cluster.link?.settings.bytesPerSecond ?? 0) / reactorsInUse();
    this.#rate = new LinkRateLimit(context.clock, share);
    void this.#repeat((link) => this.#route(link));
    void this.#repeat((link) => this.#storeHalts(link));
    this.#oldRecords = new OldRecords(context, cluster);
    void this.#repeat(
      ({ settings }) => this.#oldRecords.check(this.#leaders.values(), settings),
      OLD_RECORDS_INTERVAL_MS,
    );
  }

  /** `mirror` is undefined unless the replica leads a mirror, which may be of another link. */
  follow(replica: Replica, mirror: Mirror | undefined): void {
    const known = this.#leaders.get(replica);
    if (mirror?.link !== this.#cluster.name) {
      known?.stop();
      this.#leaders.delete(replica);
      return;
    }
    const leader = known?.local.isMirroring
      ? known
      : new MirrorLeader(this.#context, replica, mirror);
    this.#leaders.set(replica, leader);
    leader.mirror = mirror;
    leader.restore(this.#progress);
    if (mirror.haltReason !== undefined) [leader.halt, leader.source] = [undefined, undefined];
  }

  report(): Pick<LinkReport, "partitions" | "problems" | "copiedBytes" | "errors"> {
    const isPaused = this.#cluster.link?.isPaused === true;
    const partitions = [...this.#leaders.values()].map((leader) => ({
      ...leader.status(isPaused),
      oldRecords: this.#oldRecords.verdictOn(leader) ?? "",
    }));
    const problems = this.#oldRecords.problems(this.#leaders.values());
    return { partitions, problems, copiedBytes: this.#rate.totalBytes, errors: this.#errors };
  }

  async #repeat(
    task: (link: MirrorLink) => Promise<void>,
    intervalMs = ROUTING_INTERVAL_MS,
  ): Promise<void> {
    while (!this.#context.signal.aborted) {
      const { link } = this.#cluster;
      if (link !== undefined) await task(link);
      await delay(this.#context, intervalMs);
    }
  }

  async #route({ isPaused }: MirrorLink): Promise<void> {
    const nowMs = this.#context.clock.monotonic();
    const isRefresh = nowMs >= this.#refreshAtMs;
    if (isRefresh) this.#refreshAtMs = nowMs + METADATA_AGE_MS_MAX;
    const current = isRefresh ? this.#recentLeaders() : undefined;
    const due: MirrorLeader[] = [];
    for (const leader of this.#leaders.values()) {
      if (!leader.isActive || leader.retryAtMs > nowMs) continue;
      const { source } = leader;
      if (
        source === undefined
          ? this.#prepare(leader)
          : current?.has(leaderKey(source, source)) === false
      )
        due.push(leader);
    }
    if (due.length > 0 && !isPaused) await this.#lookUp(due);
  }

  /** The link's poll of all topics makes a lookup of unchanged leaders unnecessary. */
  #recentLeaders(): Set<string> {
    const topics = this.#cluster.recentTopics(1.5 * METADATA_AGE_MS_MAX);
    const keys = topics.flatMap(({ name, topicId, partitions }) =>
      partitions.map((one) =>
        leaderKey({ topic: name ?? "", topicId, partition: one.partitionIndex }, one),
      ),
    );
    return new Set(keys);
  }

  /** Returns whether it can fetch. A load runs in the background, since a disk may hang. */
  #prepare(leader: MirrorLeader): boolean {
    if (leader.isFetching) return false;
    if (leader.isLoaded) return true;
    leader.isFetching = true;
    void leader
      .load()
      .catch((error: unknown) => this.#failed(leader, error))
      .finally(() => (leader.isFetching = false));
    return false;
  }

  async #lookUp(leaders: readonly MirrorLeader[]): Promise<void> {
    const names = new Set(leaders.map(({ partition }) => partition.topic));
    const before = leaders.map(({ source }) => source);
    // A leader that has failed meanwhile must be loaded again first.
    const unchanged = () => leaders.filter(({ source }, i) => source === before[i]);
    try {
      const { topics } = await this.#cluster.metadata([...names]);
      const byName = new Map(topics.map((one) => [one.name, one]));
      for (const leader of unchanged()) this.#assign(leader, byName.get(leader.partition.topic));
    } catch (error) {
      for (const leader of unchanged()) this.#failed(leader, error);
    }
  }

  #assign(leader: MirrorLeader, topic: SourceMetadata["topics"][number] | undefined): void {
    try {
      checkTopic(leader, topic);
      leader.local.checkWritable();
      const source = findPartition(topic, leader.partition);
      if (source.leaderEpoch <= (leader.source?.leaderEpoch ?? -Infinity)) return;
      checkEpoch(leader, source.leaderEpoch);
      this.#fetcherFor(source.leaderId).add(leader, source);
    } catch (error) {
      this.#failed(leader, error);
    }
  }

  /** A new fetcher, or else the one with the fewest partitions. */
  #fetcherFor(brokerId: number): SourceFetcher {
    const running = this.#fetchers.get(brokerId) ?? new Set();
    const rate = this.#cluster.link?.settings.bytesPerSecond || Infinity;
    if (running.size >= Math.min(FETCHERS_PER_BROKER, rate / FETCHER_BYTES_PER_SECOND)) {
      return [...running].reduce((least, one) => (one.size < least.size ? one : least));
    }
    const create = () => new TopicIdCheck(this.#context, this.#cluster, brokerId);
    const topicIds = this.#topicIds.getOrInsertComputed(brokerId, create);
    const fetcher = new SourceFetcher(this.#context, {
      brokerId,
      topicIds,
      cluster: this.#cluster,
      spares: this.#spares,
      sizes: this.#sizes,
      failed: (leader, error) => this.#failed(leader, error),
      rate: this.#rate,
    });
    this.#fetchers.set(brokerId, running.add(fetcher));
    void fetcher.run().then(() => {
      running.delete(fetcher);
      fetcher.close();
    });
    return fetcher;
  }

  #failed(leader: MirrorLeader, error: unknown): void {
    const cause = failureText(error);
    if (!leader.isActive || this.#context.signal.aborted) return;
    leader.fail(error);
    const { topic, partition } = leader.partition;
    if (error instanceof Halt) this.#log("halt", `has halted ${topic}-${partition}: ${cause}`);
    else this.#log("retry", `cannot copy ${topic}-${partition}, and retries: ${cause}`);
  }

  async #storeHalts(link: MirrorLink): Promise<void> {
    for (const { halt, partition } of this.#leaders.values()) {
      if (halt?.isPermanent !== true) continue;
      const reason = `${halt.message} (partition ${partition.partition})`;
      const update = { halt: { topicId: partition.topicId, reason } };
      await updateMirror(this.#context, link, update).catch((error: unknown) => {
        this.#log("retry", `cannot store the halt of ${partition.topic}: ${failureText(error)}`);
      });
    }
  }

  #log(kind: "halt" | "retry", message: string): void {
    const { name: link } = this.#cluster;
    this.#errors++;
    this.#lines.write(kind, { level: "warn", fields: { link }, text: `Link ${link} ${message}` });
  }
}

function leaderKey(
  { topic, topicId, partition }: Pick<SourcePartition, "topic" | "topicId" | "partition">,
  { leaderId, leaderEpoch }: Pick<SourcePartition, "leaderId" | "leaderEpoch">,
): string {
  return `${topic} ${topicId} ${partition} ${leaderId} ${leaderEpoch}`;
}

function checkTopic({ mirror }: MirrorLeader, topic?: SourceMetadata["topics"][number]): void {
  if (topic === undefined) return;
  if (errorName(topic.errorCode) === "UNKNOWN_TOPIC_OR_PARTITION") {
    throw new Halt("The source has deleted the topic", { isPermanent: false });
  }
  if (topic.errorCode !== 0 || isSameTopic(mirror, topic.topicId)) return;
  const ids = `its id is ${topic.topicId}, not ${mirror.sourceTopicId}`;
  throw new Halt(`The source has recreated the topic: ${ids}`, { isPermanent: false });
}

/** A deposed leader lacks committed records, which would look like a truncation. */
function checkEpoch({ partition, mirror }: MirrorLeader, sourceEpoch: number): void {
  const { latest } = partition.log.epochs;
  if (sourceEpoch < 0 || sourceEpoch >= latest) return;
  const epochs = `The source's leader epoch ${sourceEpoch} is below the mirrored epoch ${latest}`;
  if (mirror.sourceTopicId === ZERO_UUID) {
    throw new Halt(`${epochs}: it has probably recreated the topic`, { isPermanent: false });
  }
  throw new Refusal("FENCED_LEADER_EPOCH", `${epochs}: its metadata is stale, or was reset`);
}
