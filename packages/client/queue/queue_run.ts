// One run of a queue or share consumer: a member of the share group, from joining to leaving.

import { uuidFromBytes } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import type { Connections } from "../cluster/connections.ts";
import type { RecordEvents } from "../consumer/records/record_events.ts";
import type { TopicSelection } from "../consumer/subscribed_topics.ts";
import type { ConsumerHealth } from "../groups/consumer_state.ts";
import { ClusterClosed } from "../refused.ts";
import { ShareMembership } from "./membership.ts";
import type { QueueDelivery } from "./queue_session.ts";
import { QueueSessions } from "./queue_sessions.ts";
import { explained, withRemedy } from "./unsupported.ts";

export interface RunHooks {
  /** Aborts when the run begins to stop. */
  readonly stopping: AbortSignal;
  /** Called when the capacity may have grown. */
  readonly freed: () => void;
  /** Ends the run with an error. */
  readonly failed: (error: unknown) => void;
}

/** Processes the records that a run acquires. */
export interface DeliveryHandlers {
  /** The number of records to fetch. */
  readonly capacity: number;
  readonly isStuck: boolean;
  /** Resolves when the member may join its group. An error ends the run. */
  prepare?(): Promise<void>;
  take(delivery: QueueDelivery): void;
  limitDrain?(timeoutMs: number): void;
  /** Resolves when no delivery is in progress, or the handlers are abandoned. */
  drain(): Promise<void>;
  close?(): Promise<void>;
}

export interface QueueRunSettings {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly groupId: string;
  readonly rack: string | undefined;
  readonly fetchesUnassigned: boolean;
  readonly selection: TopicSelection;
  /** Stops the run, without an error. */
  readonly signal: AbortSignal;
  readonly handlers: (hooks: RunHooks) => DeliveryHandlers;
}

/** How long a run that is stopping waits for each of its last requests, including retries. */
const CLOSE_STEP_MS_MAX = 5000;

export class QueueRun {
  readonly #settings: QueueRunSettings;
  readonly #stopping = new AbortController();
  readonly #handlers: DeliveryHandlers;
  readonly #sessions: QueueSessions;
  readonly #membership: ShareMembership;
  #failure: { readonly error: unknown } | undefined;

  constructor(settings: QueueRunSettings) {
    const { cluster, events, groupId } = settings;
    const member = { cluster, events, groupId, memberId: uuidFromBytes(cluster.random.bytes(16)) };
    this.#settings = settings;
    this.#handlers = settings.handlers({
      stopping: this.#stopping.signal,
      freed: () => this.#sessions.wake(),
      failed: (error) => this.#fail(error),
    });
    this.#sessions = new QueueSessions({
      ...member,
      fetchesUnassigned: settings.fetchesUnassigned,
      capacity: () => this.#handlers.capacity,
      deliver: (delivery) => this.#handlers.take(delivery),
      failed: (error) => this.#fail(explained(withRemedy(error), groupId)),
    });
    this.#membership = new ShareMembership({
      ...member,
      rack: settings.rack,
      selection: settings.selection,
      assigned: (assignment) => this.#sessions.assign(assignment),
    });
  }

  get health(): ConsumerHealth {
    if (this.#membership.isCutOff) return "unreachable";
    if (this.#handlers.isStuck) return "stuck";
    return this.#sessions.isAssigned ? "reading" : "joining";
  }

  /** Replaces the time after which handlers are no longer awaited. The run must be stopping. */
  limitDrain(timeoutMs: number): void {
    this.#handlers.limitDrain?.(timeoutMs);
  }

  /** Resolves when the signal has aborted, or throws what ends the run, after all handlers. */
  async run(): Promise<void> {
    const { signal } = this.#settings;
    if (signal.aborted) return await this.#handlers.close?.();
    const stopping = this.#stopping.signal;
    const stopped = new Promise((resolve) => stopping.addEventListener("abort", resolve));
    const stop = (): void => this.#stop();
    signal.addEventListener("abort", stop, { once: true });
    this.#join().catch((error: unknown) => stopping.aborted || this.#fail(error));
    await stopped;
    signal.removeEventListener("abort", stop);
    // Leaving releases no locks, and lets other members take over the partitions during the drain.
    await Promise.all([this.#leave(), this.#drain()]);
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  async #join(): Promise<void> {
    await this.#handlers.prepare?.();
    try {
      await this.#membership.run(this.#stopping.signal);
    } catch (error) {
      throw explained(withRemedy(error), this.#settings.groupId);
    }
  }

  #stop(): void {
    this.#sessions.stop();
    this.#stopping.abort();
  }

  #fail(error: unknown): void {
    // A cluster that is closed stops its queues first, and then warns if it could not wait.
    if (error instanceof ClusterClosed && this.#settings.signal.aborted) return;
    this.#failure ??= { error };
    this.#stop();
  }

  async #leave(): Promise<void> {
    // If this fails, the group drops the member after its session timeout.
    const leaving = this.#membership.leave(CLOSE_STEP_MS_MAX).catch(() => undefined);
    await within(this.#settings.cluster.clock, CLOSE_STEP_MS_MAX, leaving);
    this.#membership.close();
  }

  async #drain(): Promise<void> {
    await this.#handlers.drain();
    // A fetch in flight can still bring a last delivery, whose handler runs during this step.
    await this.#sessions.close(CLOSE_STEP_MS_MAX);
    const closing = Promise.allSettled([this.#handlers.close?.()]);
    await within(this.#settings.cluster.clock, CLOSE_STEP_MS_MAX, closing);
  }
}
