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
import { encodeCommitMetadata, type StoreCommit } from "../group/commit_metadata.ts";
import { adoptPartitions, requireTopics, type TopicFacts } from "../group/topics.ts";
import { encodeChange } from "../storage/row.ts";
import type { TaskCommit } from "./active_task.ts";
import type { InstanceContext } from "./options.ts";

/** How long a shutdown waits for the abort of a transaction, which otherwise times out. */
const ABORT_MS_MAX = 5000;

export class TaskWriter {
  readonly #context: InstanceContext;
  readonly #membership: Membership;
  readonly #deadLetters: DeadLetterTopic;
  readonly #closing = new AbortController();
  /** The partition counts of the output topics, since the last failure. */
  readonly #partitionCounts = new Map<string, number>();
  #producer: Producer;

  constructor(context: InstanceContext, membership: Membership) {
    const { cluster, run } = context;
    this.#context = context;
    this.#membership = membership;
    this.#deadLetters = new DeadLetterTopic(cluster, run.deadLetters ?? "");
    this.#producer = producerOf(context);
  }

  /**
   * After an error, the transaction may have committed nevertheless. Without commits, this only
   * ends any transaction that the transactional id has left open.
   */
  async write(commits: readonly TaskCommit[]): Promise<void> {
    const run = (): Promise<void> =>
      this.#producer.transaction((transaction) => this.#fill(transaction, commits));
    try {
      if (commits.some(({ recordCount }) => recordCount > 0)) await this.#checkInputs();
      await this.#checkDestinations(commits);
      await (commits.some(({ letters }) => letters.length > 0)
        ? this.#deadLetters.use(run)
        : run());
    } catch (error) {
      this.#partitionCounts.clear();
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

  /** Producers move keys as soon as an input grows, and the results of those must not commit. */
  async #checkInputs(): Promise<void> {
    const { plan, layout, settings } = this.#context;
    if (plan.operators.length === 0) return;
    const coordinator = this.#membership.aside;
    const counts = await coordinator.persist(
      () => partitionCounts(coordinator, plan.externalInputs),
      { signal: this.#closing.signal, timeoutMs: settings.commits.transactionTimeoutMs },
    );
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

  async #fill(transaction: Transaction, commits: readonly TaskCommit[]): Promise<void> {
    const { cluster, plan } = this.#context;
    const destination = { cluster, groupId: plan.id, topic: this.#deadLetters.name };
    const repartitioning = commits.flatMap((commit) => this.#sendOutputs(transaction, commit));
    for (const { letters } of commits) {
      for (const letter of letters) void sendLetter(letter, destination, transaction.send);
    }
    const changed = commits
      .flatMap((one) => one.changelogs)
      .filter((one) => one.changes.length > 0);
    await Promise.all([
      ...repartitioning,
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
    const offsets = commits.flatMap((commit) => offsetsOf(this.#context, commit));
    if (commits.length > 0) transaction.commit(this.#readerOf(commits), offsets);
  }

  /** Records the ends of the repartitioned records. A failed task reloads its history. */
  #sendOutputs(transaction: Transaction, { task, outputs }: TaskCommit): Promise<void>[] {
    const { cluster, plan } = this.#context;
    return sendOutputs(cluster, transaction, outputs)
      .filter(([topic]) => plan.repartitions.some(({ name }) => name === topic))
      .map(async ([topic, sending]) => {
        const ends = (task.history.sent[topic] ??= []);
        for (const sent of [await sending].flat()) {
          const end = sent.offset + ("count" in sent ? sent.count : 1);
          if (sent.offset >= 0) ends[sent.partition] = end;
        }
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

function offsetsOf(
  { plan, layout }: InstanceContext,
  { task, changelogs, offsets, times }: TaskCommit,
): GroupOffset[] {
  const stores = changelogs.map(({ local: { operator, store }, endOffset }): StoreCommit => {
    return [operator.name, operator.kind, endOffset, store.nextChecksum];
  });
  const factsOf = (topic: string) => layout.topics.get(topic) as TopicFacts;
  const sources = Object.fromEntries(
    plan.externalInputs.map((name) => [name, factsOf(name).partitions]),
  );
  return offsets.map((offset, i) => {
    const { origin } = factsOf(offset.topic);
    const fields = {
      stores,
      position: offset.offset,
      origin,
      sources,
      time: times[i],
      ...task.history,
    };
    return { ...offset, metadata: encodeCommitMetadata(plan, task.spec.definition, fields) };
  });
}
