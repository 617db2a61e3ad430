// Writes the output, dead letters, changelog records and input offsets of tasks in one transaction.

import {
  BrokerRefused,
  type GroupOffset,
  type PartitionChoice,
  Producer,
  type Transaction,
  TransactionError,
} from "@odradek/client";
import {
  DeadLetterTopic,
  type GroupReader,
  type Membership,
  notOurs,
  partitionCounts,
  READING,
  sendLetter,
  sendOutputs,
  topicOf,
} from "@odradek/client/internal";
import {
  encodeCommitMetadata,
  encodeSeen,
  METADATA_BYTES_MAX,
  type StoreCommit,
} from "../group/commit_metadata.ts";
import { adoptPartitions, requireTopics, type TopicFacts } from "../group/topics.ts";
import { encodeChange } from "../storage/row.ts";
import type { TaskCommit } from "./active_task.ts";
import { numberCommits } from "../group/commit_order.ts";
import { hasDownstreamState, reportMismatch } from "./consistency.ts";
import type { KeyChecker } from "./keys/checker.ts";
import type { InstanceContext } from "./options.ts";
import { type RepartitionEnd, RepartitionEnds } from "./repartition_ends.ts";

/** How long a shutdown waits for the abort of a transaction, which otherwise times out. */
const ABORT_MS_MAX = 5000;

export class TaskWriter {
  readonly #context: InstanceContext;
  readonly #membership: Membership;
  readonly #keys: KeyChecker;
  readonly #deadLetters: DeadLetterTopic;
  readonly #closing = new AbortController();
  /** The partition counts of the output topics, since the last failure. */
  readonly #partitionCounts = new Map<string, number>();
  readonly #ends = new RepartitionEnds();
  /** Reading the brokers' limit needs another ACL, so each rejection lowers `bytesMax`. */
  readonly #metadata = { bytesMax: METADATA_BYTES_MAX, longest: 0, hasWarned: false };
  #producer: Producer;

  constructor(context: InstanceContext, membership: Membership, keys: KeyChecker) {
    const { cluster, run } = context;
    this.#context = context;
    this.#membership = membership;
    this.#keys = keys;
    this.#deadLetters = new DeadLetterTopic(cluster, run.deadLetters ?? "");
    this.#producer = producerOf(context);
  }

  /**
   * After an error, the transaction may have committed nevertheless. Without commits, this only
   * ends any transaction that the transactional id has left open.
   */
  async write(commits: readonly TaskCommit[]): Promise<void> {
    const run = async (): Promise<void> => {
      const confirmEnds = await this.#producer.transaction((one) => this.#fill(one, commits));
      confirmEnds();
    };
    this.#metadata.longest = 0;
    try {
      await this.#checkDestinations(commits);
      if (hasDownstreamState(this.#context)) numberCommits(this.#context, commits);
      await (commits.some(({ letters }) => letters.length > 0)
        ? this.#deadLetters.use(run)
        : run());
    } catch (error) {
      this.#partitionCounts.clear();
      if (isMetadataTooLarge(error))
        this.#metadata.bytesMax = Math.floor(this.#metadata.longest * 0.8);
      // Only the group decides which instance may commit, so a fenced producer is replaced.
      const isUnusable = error instanceof TransactionError && error.kind !== "aborted";
      if (isUnusable && !this.#closing.signal.aborted) {
        void this.#producer.close();
        this.#producer = producerOf(this.#context);
      }
      throw error;
    }
  }

  /** Aborts an open transaction. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#producer.close({ timeoutMs: ABORT_MS_MAX });
  }

  /**
   * Producers move keys as soon as an input grows. Results without their state must not commit, and
   * event time must wait for the new partitions.
   */
  async #checkInputs(commits: readonly TaskCommit[]): Promise<void> {
    const { plan, layout, settings } = this.#context;
    const read = commits.filter((one) => one.recordCount > 0).map(({ task }) => task.spec);
    const affected = read.filter((one) => one.isStateful || plan.aligned.includes(one.definition));
    const topics = new Set(affected.flatMap(({ inputs }) => inputs.map(({ topic }) => topic)));
    const names = plan.externalInputs.filter((name) => topics.has(name));
    if (names.length === 0) return;
    const coordinator = this.#membership.aside;
    const counts = await coordinator.persist(() => partitionCounts(coordinator, names), {
      signal: this.#closing.signal,
      timeoutMs: settings.commits.transactionTimeoutMs,
    });
    try {
      for (const count of counts) adoptPartitions(plan, layout, count);
    } catch (error) {
      this.#context.failed(error);
      throw error;
    }
  }

  /** A producer would wait for a missing topic or partition until the transaction times out. */
  async #checkDestinations(commits: readonly TaskCommit[]): Promise<void> {
    const context = { ...this.#context, signal: this.#closing.signal };
    for (const { outputs } of commits) {
      for (const { topic, partition = 0 } of outputs) {
        if (partition < (this.#partitionCounts.get(topic) ?? 0)) continue;
        // With `autoCreateTopics`, this creates the topic.
        context.cluster.use(topic);
        await context.cluster.refresh();
        const count = (await requireTopics(context, [topic])).get(topic)?.partitions ?? 0;
        this.#partitionCounts.set(topic, count);
        if (partition < count) continue;
        throw new BrokerRefused("INVALID_RECORD", `topic ${topic} has no partition ${partition}`);
      }
    }
  }

  async #fill(transaction: Transaction, commits: readonly TaskCommit[]): Promise<() => void> {
    const { cluster, plan, settings } = this.#context;
    const destination = { cluster, groupId: plan.id, topic: this.#deadLetters.name };
    const repartitioning = commits.flatMap((commit) => this.#sendOutputs(transaction, commit));
    for (const { letters } of commits) {
      for (const letter of letters) void sendLetter(letter, destination, transaction.send);
    }
    const changed = commits
      .flatMap((one) => one.changelogs)
      .filter((one) => one.changes.length > 0);
    const [ends] = await Promise.all([
      Promise.all(repartitioning),
      this.#checkInputs(commits),
      this.#keys.compareInputs(
        commits.filter(({ stepCount }) => stepCount > 0).map(({ task }) => task.spec),
        { signal: this.#closing.signal, timeoutMs: settings.commits.transactionTimeoutMs },
      ),
      ...changed.map(async (changelog) => {
        const { topic, partition } = changelog.local;
        // An iterator encodes each record when it is needed, so that it is short-lived garbage.
        const records = changelog.changes.values().map((change) => encodeChange(change, partition));
        for (const { offset, count } of await transaction.sendAll(topicOf({ topic }), records)) {
          // The offset of a retried batch can be unknown. A lower checkpoint is safe.
          if (offset >= 0) changelog.endOffset = Math.max(changelog.endOffset, offset + count);
        }
      }),
    ]);
    const tasks = commits.map(({ task }) => task);
    const confirmEnds = this.#ends.record(ends.flat(), tasks);
    const offsets = commits.flatMap((commit) => this.#offsetsOf(commit));
    if (commits.length > 0) transaction.commit(this.#readerOf(commits), offsets);
    return confirmEnds;
  }

  /** Returns the ends of the repartitioned records, if state can depend on them. */
  #sendOutputs(transaction: Transaction, { outputs }: TaskCommit): Promise<RepartitionEnd[]>[] {
    const { cluster, plan } = this.#context;
    const recorded = hasDownstreamState(this.#context) ? plan.repartitions : [];
    return sendOutputs(cluster, transaction, outputs)
      .filter(([topic]) => recorded.some(({ name }) => name === topic))
      .map(async ([topic, sending]) =>
        [await sending].flat().flatMap((sent) => {
          const end = sent.offset + ("count" in sent ? sent.count : 1);
          return sent.offset < 0 ? [] : { topic, partition: sent.partition, end };
        }),
      );
  }

  #offsetsOf(commit: TaskCommit): GroupOffset[] {
    const { id, definition: subtopology } = commit.task.spec;
    const scope = { plan: this.#context.plan, subtopology };
    const sizes = this.#metadata;
    return commit.offsets.map((offset, i) => {
      const fields = fieldsOf(this.#context, commit, i);
      const { metadata, isComplete } = encodeCommitMetadata(scope, fields, sizes.bytesMax);
      sizes.longest = Math.max(sizes.longest, metadata.length);
      if (!isComplete && !sizes.hasWarned) {
        sizes.hasWarned = true;
        const message =
          `The commits of task ${id} exceed ${METADATA_BYTES_MAX} bytes or the brokers' ` +
          "offset.metadata.max.bytes, so a restore or failover cannot be fully verified. " +
          "Use fewer stores, shorter names or fewer repartition partitions";
        reportMismatch(this.#context, "unverifiable", message);
      }
      return { ...offset, metadata };
    });
  }

  /** The group member as one transaction sees it. */
  #readerOf(commits: readonly TaskCommit[]): GroupReader {
    const membership = this.#membership;
    let sentAs = membership.committer;
    return {
      [READING]: {
        ...PASSIVE_READER,
        coordinator: membership.aside,
        committer: () => {
          // The instance may have lost a task and rejoined, so its generation proves nothing.
          const isOwner = commits.every(({ task }) => task.phase !== "closed");
          if (membership.isLost || !isOwner) throw notOurs(this.#context.plan.id);
          sentAs = membership.committer;
          return sentAs;
        },
        hasStaleEpoch: (error) =>
          membership.hasCrossedJoin(error, sentAs) &&
          commits.every(({ task }) => task.phase !== "closed"),
        acceptedBy: (node) => membership.coordinator.confirm(node),
        refused: (error) => membership.note(error, sentAs),
      },
    };
  }
}

/** Tasks track their own positions, so the producer must neither remember nor rewind the reader. */
const PASSIVE_READER = {
  isClosed: true,
  commitsItself: false,
  deliveries: 0,
  isProcessing: false,
  positions: () => [],
  offsets: () => [],
  withEpoch: (offset: GroupOffset) => offset,
  committed: () => undefined,
  goBack: () => undefined,
};

function producerOf({ cluster, settings, plan }: InstanceContext): Producer {
  if (plan.options.partitioners === undefined) return new Producer(cluster, settings.producer);
  const targets = new Map(plan.repartitions.map(({ name }) => [name, plan.subtopologyOf(name)]));
  const partitioner: PartitionChoice = (_, { name, partitions }, key) =>
    key === null ? undefined : targets.get(name)?.partitioner(key, partitions.length);
  return new Producer(cluster, { ...settings.producer, partitioner });
}

function isMetadataTooLarge(error: unknown): boolean {
  if (error instanceof BrokerRefused) return error.error === "OFFSET_METADATA_TOO_LARGE";
  return error instanceof Error && isMetadataTooLarge(error.cause);
}

/** The metadata of the offset with this index. */
function fieldsOf(
  context: InstanceContext,
  { task, changelogs, offsets, times }: TaskCommit,
  index: number,
): Parameters<typeof encodeCommitMetadata>[1] {
  const { plan, layout } = context;
  const { topic, offset } = offsets[index] as GroupOffset;
  const factsOf = (name: string) => layout.topics.get(name) as TopicFacts;
  const sources = plan.externalInputs.includes(topic) ? [topic] : plan.externalInputs;
  const [repartition] = hasDownstreamState(context) ? plan.repartitions : [];
  return {
    stores: changelogs.map(({ local: { operator, store }, endOffset }): StoreCommit => {
      return [operator.name, operator.kind, endOffset, store.nextChecksum];
    }),
    position: offset,
    origin: factsOf(topic).origin,
    sentTo: repartition && factsOf(repartition.name).origin,
    sources: Object.fromEntries(sources.map((name) => [name, factsOf(name).firstPartitions])),
    time: times[index],
    removed: plan.options.removed,
    dormant: task.history.dormant,
    sent: index === 0 ? task.history.sent : {},
    ...(repartition && {
      serial: task.history.serial,
      seen: index === 0 ? encodeSeen(task.history) : {},
    }),
  };
}
