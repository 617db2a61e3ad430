// Prepares a queue before its worker takes a job: its topics, its group's configs and the user's
// permissions. A worker that found a problem only when a job fails could lose that job.

import { Fault, reason, sleep, unlessAborted } from "@odradek/base";
import { type QueueNames, queueNames } from "@odradek/protocol/queues/names";
import {
  alterShareGroupOffsets,
  describeShareGroups,
  listShareGroupOffsets,
} from "../../admin/groups/share_groups.ts";
import { unwrap } from "../../admin/outcome.ts";
import type { Connections } from "../../cluster/connections.ts";
import { Coordinator } from "../../cluster/coordinator.ts";
import type { RecordEvents } from "../../consumer/records/record_events.ts";
import { STUCK_MS } from "../../dispatch/dispatcher.ts";
import { BrokerRefused, mayRetry } from "../../refused.ts";
import { wrongArgument } from "../../settings.ts";
import { explained, requireShareApis, withRemedy } from "../unsupported.ts";
import { GROUP_KEYS, GroupConfigs, type GroupKey } from "./group_configs.ts";
import {
  ACCEPTS_LETTERS,
  acceptsBrokerLetters,
  checkDelayTopic,
  checkRetention,
  deadLetterTopic,
  delayTopic,
  dueTopic,
  ensureTopic,
  type OwnTopic,
  replicationOf,
} from "./own_topics.ts";

export interface QueueSetupOptions {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly groupId: string;
  /** The job topics that are consumed by name. */
  readonly jobTopics: readonly string[];
  /** Undefined: the group's dead-letter topic, or the default. */
  readonly deadLetters: string | undefined;
  readonly readsCommitted: boolean;
  /** Whether the workers release failed jobs, and leave their dead letters to the brokers. */
  readonly needsBrokerLetters: boolean;
}

/** The level of `share.version` from which brokers write dead letters (KIP-1191). */
const DEAD_LETTERS_SINCE = 2;
/** The default of `errors.deadletterqueue.topic.name.prefix`. */
const BROKER_PREFIX = "dlq.";
const WATCH_INTERVAL_MS = 2000;

export class QueueSetup {
  readonly names: QueueNames;
  readonly configs: GroupConfigs;
  /** The topic of the worker's dead letters. It is final once `prepare` has resolved. */
  deadLetters: string;
  isStuck = false;
  readonly #options: QueueSetupOptions;
  /** The topics that this worker has created, whose configs it therefore knows. */
  readonly #created = new Set<string>();
  #hasBrokerLetters = false;
  /** Whether brokers may write to the topic `deadLetters`; undefined: unknown. */
  #acceptsLetters: boolean | undefined;

  constructor(options: QueueSetupOptions) {
    this.#options = options;
    this.names = queueNames(options.groupId);
    this.configs = new GroupConfigs(options.cluster, options.groupId, options.events);
    this.deadLetters = options.deadLetters ?? this.names.deadLetters;
  }

  /** Whether a record that reaches the delivery limit gets the same letter from the broker. */
  get brokerKeepsJobs(): boolean {
    const { configs } = this;
    const isSameTopic = configs.own("deadLetters") === this.deadLetters;
    return this.#acceptsLetters === true && isSameTopic && configs.isEnabled("copiesRecord");
  }

  /** Throws BrokerRefused and Fault "configuration", and retries other failures. */
  async prepare(signal: AbortSignal): Promise<void> {
    const { cluster, events, groupId } = this.#options;
    let cause = `no response within ${STUCK_MS} ms`;
    const noteCause = (error: unknown): never => {
      cause = reason(error);
      throw error;
    };
    const timer = cluster.clock.schedule(STUCK_MS, () => {
      this.isStuck = true;
      const what = "The worker waits until it has verified the queue's topics and group configs";
      events.warn("ODRADEK_STUCK", `${what}: ${cause}. Check the brokers and controllers`);
    });
    try {
      const attempt = () => unlessAborted(this.#attempt(signal).catch(noteCause), signal);
      await cluster.persist(attempt, { signal, timeoutMs: Number.POSITIVE_INFINITY });
    } catch (error) {
      throw explained(error, groupId);
    } finally {
      this.isStuck = false;
      timer.cancel();
    }
  }

  /** Recreates deleted topics until the signal aborts. Throws its reason, and like `prepare`. */
  async watch(signal: AbortSignal): Promise<never> {
    const { cluster } = this.#options;
    const topics = [this.names.delayed, this.names.due, this.deadLetters];
    const isMissing = (name: string): boolean =>
      cluster.view.refusals.get(name)?.error === "UNKNOWN_TOPIC_OR_PARTITION";
    for (;;) {
      await sleep(cluster.clock, WATCH_INTERVAL_MS, signal);
      if (!topics.some(isMissing)) continue;
      await this.prepare(signal);
      cluster.invalidate();
    }
  }

  async #attempt(signal: AbortSignal): Promise<void> {
    const { jobTopics, deadLetters, readsCommitted } = this.#options;
    const { configs, names } = this;
    this.#acceptsLetters = undefined;
    await this.#checkGroups();
    await configs.load();
    this.#checkBrokerLetters();
    this.deadLetters = deadLetters ?? configs.own("deadLetters") ?? names.deadLetters;
    if (jobTopics.includes(this.deadLetters)) {
      const takes = "a topic other than those consumed";
      throw wrongArgument("deadLetters", this.deadLetters, takes);
    }
    signal.throwIfAborted();
    const defaults: [GroupKey, string][] = [["reset", "earliest"]];
    if (readsCommitted) defaults.push(["isolation", "read_committed"]);
    const brokerTopic = await this.#ensureTopics();
    this.#checkBrokerLetters();
    if (brokerTopic !== undefined) {
      defaults.push(["deadLetters", brokerTopic], ["copiesRecord", "true"]);
    }
    signal.throwIfAborted();
    await configs.setDefaults(defaults);
    if (configs.own("reset")?.toLowerCase() !== "earliest") await this.#fixDueOffset();
  }

  /** Without the broker's dead letters, the last release of a job would delete it. */
  #checkBrokerLetters(): void {
    const { groupId, needsBrokerLetters } = this.#options;
    const problem = needsBrokerLetters ? this.#brokerLetterProblem() : undefined;
    if (problem === undefined) return;
    const what = `Cannot schedule queue "${groupId}", whose failed jobs would be dropped`;
    throw new Fault("configuration", `${what}: ${problem}`);
  }

  #brokerLetterProblem(): string | undefined {
    const { configs, deadLetters } = this;
    if (!this.#hasBrokerLetters) {
      const remedy = "upgrade the feature, or use only workers in TypeScript";
      return `brokers write no dead letters below share.version=${DEAD_LETTERS_SINCE}; ${remedy}`;
    }
    if (configs.own("copiesRecord") !== undefined && !configs.isEnabled("copiesRecord")) {
      return `its dead letters have no key and value; set ${GROUP_KEYS.copiesRecord}=true`;
    }
    if (this.#acceptsLetters !== false) return undefined;
    return `topic "${deadLetters}" accepts no dead letters; set ${ACCEPTS_LETTERS}=true on it`;
  }

  /** Runs first, so that nothing is created for a queue that cannot run. */
  async #checkGroups(): Promise<void> {
    const { cluster, groupId } = this.#options;
    try {
      const link = await cluster.link("any");
      requireShareApis(link);
      const level = link.offer.finalizedFeatures.get("share.version") ?? 0;
      this.#hasBrokerLetters = level >= DEAD_LETTERS_SINCE;
      const group = (await describeShareGroups(cluster, [groupId])).get(groupId);
      // Only the message distinguishes a group of another type from a new one.
      const isAbsent = group instanceof BrokerRefused && group.error === "GROUP_ID_NOT_FOUND";
      if (!isAbsent || /not a share group/i.test(group.message)) unwrap(group);
    } catch (error) {
      throw withRemedy(error);
    }
    const { scheduler } = this.names;
    await new Coordinator(cluster, scheduler).link().catch((error: unknown) => {
      throw schedulerError(error, scheduler);
    });
  }

  /** Returns the topic to which brokers can write dead letters, if there is one. */
  async #ensureTopics(): Promise<string | undefined> {
    const { cluster, jobTopics } = this.#options;
    const { names, deadLetters } = this;
    const factors = await replicationOf(cluster, jobTopics);
    const ensure = (topic: OwnTopic) => ensureTopic(cluster, { ...topic, factors }, this.#created);
    const hasLetters = this.#hasBrokerLetters;
    const ensureLetters = async (topic: OwnTopic): Promise<boolean | undefined> => {
      const found = await ensure(topic);
      if (!hasLetters) return false;
      return this.#created.has(topic.name) || (await acceptsBrokerLetters(cluster, found));
    };
    const accepting = ensureLetters(deadLetterTopic(deadLetters, hasLetters));
    const results = await Promise.allSettled([
      ensure(delayTopic(names.delayed)).then((found) => checkDelayTopic(cluster, found)),
      ensure(dueTopic(names.due)).then((found) => checkRetention(cluster, found)),
      accepting,
    ]);
    throwAll(results.flatMap((one) => (one.status === "rejected" ? [one.reason] : [])));
    this.#acceptsLetters = await accepting;
    if (!hasLetters) return undefined;
    const configured = this.configs.own("deadLetters");
    if (configured !== undefined) return configured;
    const name = deadLetters.startsWith(BROKER_PREFIX) ? deadLetters : names.deadLetters;
    try {
      const accepts =
        name === deadLetters
          ? this.#acceptsLetters
          : await ensureLetters({ ...deadLetterTopic(name, true), needs: [] });
      // Brokers report a topic that rejects letters. Without a topic, they drop jobs silently.
      return accepts === false ? undefined : name;
    } catch (error) {
      // The worker then uses a record's last delivery to write its dead letter.
      if (mayRetry(error)) throw error;
      return undefined;
    }
  }

  /** A group that skips old records would also skip the retries that precede its first fetch. */
  async #fixDueOffset(): Promise<void> {
    const { cluster, groupId } = this.#options;
    const { due } = this.names;
    const hasOffset = async (): Promise<boolean> => {
      const offsets = await listShareGroupOffsets(cluster, groupId);
      const own = offsets.find(({ topic }) => topic === due);
      if (own?.error) throw own.error;
      return typeof own?.startOffset === "number";
    };
    if (await hasOffset()) return;
    const start = { topic: due, partition: 0, offset: 0 };
    try {
      unwrap((await alterShareGroupOffsets(cluster, groupId, [start])).get(start));
    } catch (error) {
      if (!(error instanceof BrokerRefused && error.error === "NON_EMPTY_GROUP")) throw error;
      if (await hasOffset()) return;
      const what = `${GROUP_KEYS.reset} is not earliest, so the group would skip jobs in "${due}"`;
      throw new BrokerRefused(error.error, `${what}. Remove the config, or stop all workers once`);
    }
  }
}

/** Names the scheduler's group in an authorization error. */
export function schedulerError(error: unknown, groupId: string): unknown {
  if (!(error instanceof BrokerRefused && error.error === "GROUP_AUTHORIZATION_FAILED")) {
    return error;
  }
  return new BrokerRefused(error.error, `the user needs READ on group "${groupId}"`);
}

/** Reports all missing permissions at once. */
function throwAll(errors: readonly unknown[]): void {
  const permanent = errors.filter((error) => !mayRetry(error));
  const [first] = permanent;
  if (first instanceof BrokerRefused) {
    throw new BrokerRefused(first.error, permanent.map((error) => reason(error)).join("; "));
  }
  if (errors.length > 0) throw first ?? errors[0];
}
