// Internal topics that began on few brokers get their replicas as more join. One of all reactors of
// the cluster asks for them: the one that leads the topic's first partition. What is looked at is
// who has joined, not what there is: an operator who takes replicas away is not contradicted.

import { type Clock, Fault, type NodeId, reason, sleep, type Uuid } from "@odradek/base";
import {
  brokersWithoutExtensions,
  type ClusterImage,
  CONFIG_RESOURCE,
  type PartitionImage,
  type TopicImage,
  topicNamed,
} from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import { errorName, errors } from "@odradek/protocol/errors";
import {
  AlterPartitionReassignments,
} from "@odradek/protocol/messages/alter_partition_reassignments";
import { IncrementalAlterConfigs } from "@odradek/protocol/messages/incremental_alter_configs";
import { Refusal } from "@odradek/protocol/refusal";
import type { ControllerLink } from "../controller_link.ts";
import { type InternalTopic, managedTopics, openBrokers } from "./definitions.ts";
import { IN_SYNC_MIN, nextStep, type Reassigned, type Step } from "./next_step.ts";

export interface GrowthOptions {
  readonly nodeId: NodeId;
  /** Whether a partition is this reactor's, if it is this broker's. */
  readonly owns: (topicId: Uuid, partition: number) => boolean;
  readonly config: () => ResolvedConfig;
  readonly controller: Pick<ControllerLink, "ask">;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "debug">;
}

/** A topic that had all it could have, and who was there then. */
interface Settled {
  readonly topicId: Uuid;
  readonly brokers: ReadonlySet<NodeId>;
}

/** What a partition had when the controller agreed to other replicas. */
interface Replaced {
  readonly replicas: readonly NodeId[];
  /** Who was there when the metadata showed others; undefined: they do not yet. */
  shownTo: ReadonlySet<NodeId> | undefined;
}

interface Wish {
  readonly topic: TopicImage;
  readonly step: Step;
}

const RETRY_MS = 1000;
const TIMEOUT_MS = 30_000;
const REASSIGN_VERSION = 1;
const CONFIGS_VERSION = 1;
const SET = 0;

export class InternalTopicGrowth {
  readonly #options: GrowthOptions;
  readonly #stopping = new AbortController();
  readonly #settled = new Map<string, Settled>();
  /**
   * By topic and number. Asked a second time, the controller would take the new replicas for those
   * from before.
   */
  readonly #replaced = new Map<string, Replaced>();
  /** How many replicas the log has said that a topic gets. */
  readonly #told = new Map<string, number>();
  #image: ClusterImage | undefined;
  #isAsking = false;

  constructor(options: GrowthOptions) {
    this.#options = options;
  }

  follow(image: ClusterImage): void {
    this.#image = image;
    if (!this.#isAsking) void this.#growAll();
  }

  stop(): void {
    this.#stopping.abort(new Fault("in use", "The broker is stopping"));
  }

  async #growAll(): Promise<void> {
    const { signal } = this.#stopping;
    this.#isAsking = true;
    for (let wish = this.#wish(); wish !== undefined && !signal.aborted; wish = this.#wish()) {
      if (await this.#isTaken(wish)) this.#remember(wish);
      // Rejects only when it is to stop.
      else await sleep(this.#options.clock, RETRY_MS, signal).catch(() => undefined);
    }
    this.#isAsking = false;
  }

  /** What is to be asked for next; undefined: nothing, as long as the metadata say no more. */
  #wish(): Wish | undefined {
    const image = this.#image;
    // Kafka never adds replicas by itself, and a trial beside it must not change its topics.
    if (image === undefined || brokersWithoutExtensions(image).length > 0) return undefined;
    for (const definition of managedTopics(this.#options.config())) {
      const topic = topicNamed(image, definition.name);
      if (topic === undefined || !this.#options.owns(topic.id, 0)) continue;
      const step = this.#stepOf(definition, topic, image);
      const isOurs = topic.partitions[0]?.leader === this.#options.nodeId;
      const isToAsk = step.kind === "replicas" || step.kind === "minimum";
      if (isOurs && isToAsk) return { topic, step };
    }
    return undefined;
  }

  #remember({ topic, step }: Wish): void {
    if (step.kind === "minimum") return this.#settle(topic);
    const indexes = step.kind === "replicas" ? step.partitions : [];
    for (const { partitionIndex: at } of indexes) {
      const replicas = topic.partitions[at]?.replicas ?? [];
      this.#replaced.set(`${topic.id} ${at}`, { replicas, shownTo: undefined });
    }
  }

  /** Notes which partitions have got what was asked for. */
  #look({ id, partitions }: TopicImage, brokers: readonly NodeId[]): void {
    for (const { partition, replicas } of partitions) {
      const replaced = this.#replaced.get(`${id} ${partition}`);
      if (replaced === undefined || areSame(replaced.replicas, replicas)) continue;
      replaced.shownTo ??= new Set(brokers);
    }
  }

  /** An operator may have brought the old replicas back: that holds until another broker joins. */
  #isAsked(
    { id }: TopicImage,
    { partition, replicas }: PartitionImage,
    brokers: readonly NodeId[],
  ): boolean {
    const replaced = this.#replaced.get(`${id} ${partition}`);
    if (replaced === undefined || !areSame(replaced.replicas, replicas)) return false;
    const { shownTo } = replaced;
    return shownTo === undefined || brokers.every((broker) => shownTo.has(broker));
  }

  #stepOf(definition: InternalTopic, topic: TopicImage, image: ClusterImage): Step {
    const brokers = openBrokers(image).map(({ id }) => id);
    const settled = this.#settled.get(topic.name);
    const isSettled = settled?.topicId === topic.id &&
      brokers.every((id) => settled.brokers.has(id));
    if (isSettled) return { kind: "none" };
    const config = this.#options.config();
    this.#look(topic, brokers);
    const isAsked = (one: PartitionImage): boolean => this.#isAsked(topic, one, brokers);
    const step = nextStep(definition, topic, { config, image, isAsked });
    if (step.kind === "none") this.#settle(topic);
    return step;
  }

  /** Until somebody joins who is not there now. */
  #settle({ id: topicId, name }: TopicImage): void {
    const image = this.#image;
    const brokers = image === undefined ? [] : openBrokers(image).map(({ id }) => id);
    this.#settled.set(name, { topicId, brokers: new Set(brokers) });
  }

  async #isTaken({ topic: { name }, step }: Wish): Promise<boolean> {
    const { logger } = this.#options;
    try {
      if (step.kind === "replicas") await this.#addReplicas(name, step.partitions);
      if (step.kind === "minimum") await this.#setMinimum(name, step.inSyncMin);
      return true;
    } catch (error) {
      if (!(error instanceof Fault || error instanceof Refusal)) throw error;
      if (!this.#stopping.signal.aborted) {
        logger.info(`Cannot increase the replication factor of ${name} yet: ${reason(error)}`);
      }
      return false;
    }
  }

  async #addReplicas(name: string, partitions: readonly Reassigned[]): Promise<void> {
    const { controller, logger } = this.#options;
    const answer = await controller.ask(AlterPartitionReassignments, REASSIGN_VERSION, {
      timeoutMs: TIMEOUT_MS,
      topics: [{
        name,
        partitions: partitions.map(({ partitionIndex, replicas }) => ({
          partitionIndex,
          replicas: replicas && [...replicas],
        })),
      }],
    });
    throwFirst([answer, ...answer.responses.flatMap((topic) => topic.partitions)]);
    const count = Math.max(...partitions.map(({ replicas }) => replicas?.length ?? 0));
    const isNews = count > (this.#told.get(name) ?? 0);
    if (isNews) logger.info(`Increasing the replication factor of ${name} to ${count}`);
    if (isNews) this.#told.set(name, count);
    logger.debug(`Reassigning ${partitions.length} partitions of ${name} to ${count} replicas`);
  }

  async #setMinimum(name: string, inSyncMin: number): Promise<void> {
    const value = String(inSyncMin);
    const answer = await this.#options.controller.ask(IncrementalAlterConfigs, CONFIGS_VERSION, {
      resources: [{
        resourceType: CONFIG_RESOURCE.topic,
        resourceName: name,
        configs: [{ name: IN_SYNC_MIN, configOperation: SET, value }],
      }],
      validateOnly: false,
    });
    throwFirst(answer.responses);
    this.#options.logger.info(
      `${name} has reached its replication factor: ${IN_SYNC_MIN} is now ${value}`,
    );
  }
}

function areSame(some: readonly NodeId[], others: readonly NodeId[]): boolean {
  return some.length === others.length && some.every((one, i) => one === others[i]);
}

function throwFirst(
  answers: readonly { readonly errorCode: number; readonly errorMessage: string | null }[],
): void {
  const refused = answers.find(({ errorCode }) => errorCode !== errors.NONE.code);
  if (refused === undefined) return;
  throw new Refusal(errorName(refused.errorCode), refused.errorMessage ?? undefined);
}
