// Deletes the objects of the prefixes in the sweep ledger. It runs on the first reactor of the live
// broker with the lowest id. Sweeps are idempotent, so two brokers may overlap during a failover.
//
// A PUT that timed out can land after a sweep. A prefix is therefore done only when a later pass,
// one delay after a successful one, finds it empty. A fenced broker may not know of the deletion,
// and still write as a leader, so both passes must follow its return.

import { type Clock, Fault, type NodeId, reason, sleep } from "@odradek/base";
import {
  type ClusterImage,
  EMPTY_IMAGE,
  hasUnknownTier,
  storedTopicConfigs,
  tieringIdOf,
} from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { registeredStore } from "@odradek/metadata/tiering/registered_store";
import { type RetiredPrefix, sweepLedger } from "@odradek/metadata/tiering/sweep_ledger";
import type { Logger } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { CompleteSweeps } from "@odradek/protocol/messages/odradek/complete_sweeps";
import { Refusal } from "@odradek/protocol/refusal";
import type { TieredStorage } from "@odradek/tiered/contract";
import type { ControllerLink } from "../../cluster/controller_link.ts";
import type { ReplicaFeature } from "../../replica/feature.ts";

export interface PrefixSweeperOptions {
  readonly nodeId: NodeId;
  readonly brokerEpoch: () => number;
  readonly config: () => ResolvedConfig;
  readonly storage: Pick<TieredStorage, "sweepPrefix">;
  readonly controller: Pick<ControllerLink, "askApart">;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "warn">;
}

/** "waiting": swept at least once, and due again when no broker is fenced. */
type SweepState = "pending" | "waiting" | "swept" | "done";

interface PrefixProgress {
  readonly state: SweepState;
  /** The monotonic time of this broker's first pass over the prefix. */
  readonly sinceMs: number;
}

/** By tiering id. */
type Progress = ReadonlyMap<string, PrefixProgress>;

const VERSION = 0;
const CONCURRENT_SWEEPS = 4;
const DELAY_MS_MIN = 10;
const BACKOFF_MS = 1000;
const WARNING_INTERVAL_MS = 60_000;
/** A broker that never returns must not make the ledger grow without limit. */
const FENCED_WAIT_MS_MAX = 24 * 3_600_000;

export class PrefixSweeper implements ReplicaFeature {
  readonly #options: PrefixSweeperOptions;
  readonly #stopping = new AbortController();
  #image = EMPTY_IMAGE;
  #isRunning = false;
  /** Whether a broker has been fenced at any time since the latest delay began. */
  #wasAnyFenced = false;
  #warnedMs = -Infinity;

  constructor(options: PrefixSweeperOptions) {
    this.#options = options;
  }

  /** There is no timer while the ledger is empty. */
  metadataChanged(image: ClusterImage): void {
    this.#image = image;
    this.#wasAnyFenced ||= this.#isAnyFenced();
    if (!this.#isRunning && this.#isSweeper()) void this.#run();
  }

  close(): void {
    this.#stopping.abort();
  }

  #isSweeper(): boolean {
    const ids = [...this.#image.brokers.values()]
      .filter((broker) => !broker.isFenced && registeredStore(broker) !== undefined)
      .map(({ id }) => id);
    return !this.#stopping.signal.aborted && Math.min(...ids) === this.#options.nodeId;
  }

  #isAnyFenced(): boolean {
    const brokers = [...this.#image.brokers.values()];
    return brokers.some((broker) => broker.isFenced && registeredStore(broker) !== undefined);
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    let progress: Progress = new Map();
    while (this.#isSweeper()) {
      // An entry that is added during the delay waits for the next pass.
      const ledger = sweepLedger(this.#image);
      if (ledger.size === 0) break;
      this.#wasAnyFenced = this.#isAnyFenced();
      const delayMs = this.#options.config().value("odradek.tiered.delete.delay.ms");
      await this.#sleep(Math.max(DELAY_MS_MIN, delayMs));
      progress = await this.#pass([...ledger.values()].flat(), progress);
      const isDone = ({ tieringId }: RetiredPrefix) => progress.get(tieringId)?.state === "done";
      await this.#complete([...ledger.keys()].filter((key) => ledger.get(key)?.every(isDone)));
    }
    this.#isRunning = false;
  }

  async #pass(prefixes: readonly RetiredPrefix[], before: Progress): Promise<Progress> {
    const after = new Map<string, PrefixProgress>();
    const initial: PrefixProgress = { state: "pending", sinceMs: this.#options.clock.monotonic() };
    const queue = prefixes.values();
    const work = async (): Promise<void> => {
      for (const prefix of queue) {
        if (!this.#isSweeper()) return;
        const progress = before.get(prefix.tieringId) ?? initial;
        after.set(prefix.tieringId, { ...progress, state: await this.#advance(prefix, progress) });
      }
    };
    await Promise.all(Array.from({ length: CONCURRENT_SWEEPS }, work));
    return after;
  }

  async #advance(prefix: RetiredPrefix, { state, sinceMs }: PrefixProgress): Promise<SweepState> {
    const mayWait = this.#options.clock.monotonic() - sinceMs < FENCED_WAIT_MS_MAX;
    if (this.#wasAnyFenced && mayWait) {
      const next = state === "pending" ? await this.#sweep(prefix, state) : state;
      return next === "pending" ? next : "waiting";
    }
    return state === "done" ? state : await this.#sweep(prefix, state);
  }

  async #sweep(prefix: RetiredPrefix, state: SweepState): Promise<SweepState> {
    // A controller failed between the batches of a deletion. The entry stays until it is repeated.
    if (this.#isInUse(prefix)) return "pending";
    const { storage, logger } = this.#options;
    const name = `${prefix.topicId}/${prefix.tieringId}`;
    const outcome = await storage.sweepPrefix(prefix);
    if (!outcome.ok) {
      await this.#backOff(`Cannot delete the remote objects of ${name}: ${outcome.message}`);
      return state;
    }
    if (outcome.value > 0) logger.info(`Deleted ${outcome.value} remote objects of ${name}`);
    return state === "swept" && outcome.value === 0 ? "done" : "swept";
  }

  #isInUse({ topicId, tieringId }: RetiredPrefix): boolean {
    const topic = this.#image.topics.get(topicId);
    const configs = topic && storedTopicConfigs(this.#image, topic.name);
    return hasUnknownTier(configs) || tieringIdOf(configs) === tieringId;
  }

  async #complete(keys: readonly string[]): Promise<void> {
    if (keys.length === 0 || !this.#isSweeper()) return;
    const { nodeId: brokerId, brokerEpoch, controller } = this.#options;
    try {
      const request = { brokerId, brokerEpoch: BigInt(brokerEpoch()), keys };
      const { errorCode } = await controller.askApart(CompleteSweeps, VERSION, request);
      if (errorCode !== 0) throw new Refusal(errorName(errorCode));
    } catch (error) {
      if (!(error instanceof Fault || error instanceof Refusal)) throw error;
      await this.#backOff(`Cannot report deleted objects to the controller: ${reason(error)}`);
    }
  }

  #backOff(problem: string): Promise<void> {
    const { clock, logger } = this.#options;
    if (this.#isSweeper() && clock.monotonic() - this.#warnedMs >= WARNING_INTERVAL_MS) {
      this.#warnedMs = clock.monotonic();
      logger.warn(`${problem}; retrying`);
    }
    return this.#sleep(BACKOFF_MS);
  }

  /** Resolves early at shutdown. */
  #sleep(ms: number): Promise<void> {
    return sleep(this.#options.clock, ms, this.#stopping.signal).catch(() => undefined);
  }
}
