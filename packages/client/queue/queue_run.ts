// One run of a queue: a member of the share group, from joining to leaving.

import { uuidFromBytes } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import type { TopicSelection } from "../consumer/subscribed_topics.ts";
import type { ConsumerHealth } from "../groups/consumer_state.ts";
import { ClusterClosed } from "../refused.ts";
import { QueueHandlers, type QueueHandlersOptions } from "./worker/handlers.ts";
import { ShareMembership } from "./membership.ts";
import { QueueSessions } from "./queue_sessions.ts";
import { explained } from "./unsupported.ts";

export interface QueueRunSettings
  extends Omit<QueueHandlersOptions, "stopping" | "freed" | "failed"> {
  readonly rack: string | undefined;
  readonly fetchesUnassigned: boolean;
  readonly selection: TopicSelection;
  /** Stops the run, without an error. */
  readonly signal: AbortSignal;
}

/** How long a run that is stopping waits for each of its last requests, including retries. */
const CLOSE_STEP_MS_MAX = 5000;

export class QueueRun {
  readonly #settings: QueueRunSettings;
  readonly #stopping = new AbortController();
  readonly #handlers: QueueHandlers;
  readonly #sessions: QueueSessions;
  readonly #membership: ShareMembership;
  #failure: { readonly error: unknown } | undefined;

  constructor(settings: QueueRunSettings) {
    const { cluster, events, groupId } = settings;
    const member = { cluster, events, groupId, memberId: uuidFromBytes(cluster.random.bytes(16)) };
    this.#settings = settings;
    this.#handlers = new QueueHandlers({
      ...settings,
      stopping: this.#stopping.signal,
      freed: () => this.#sessions.wake(),
      failed: (error) => this.#fail(error),
    });
    this.#sessions = new QueueSessions({
      ...member,
      fetchesUnassigned: settings.fetchesUnassigned,
      capacity: () => this.#handlers.capacity,
      deliver: (delivery) => this.#handlers.take(delivery),
      failed: (error) => this.#fail(explained(error, groupId)),
    });
    this.#membership = new ShareMembership({
      ...member,
      rack: settings.rack,
      selection: settings.selection,
      assigned: (assignment) => {
        this.#handlers.joined();
        this.#sessions.assign(assignment);
      },
    });
  }

  get health(): ConsumerHealth {
    if (this.#membership.isCutOff) return "unreachable";
    if (this.#handlers.isStuck) return "stuck";
    return this.#sessions.isAssigned ? "reading" : "joining";
  }

  /** Replaces the time after which handlers are no longer awaited. The run must be stopping. */
  limitDrain(timeoutMs: number): void {
    this.#handlers.limitDrain(timeoutMs);
  }

  /** Resolves when the signal has aborted, or throws what ends the run, after all handlers. */
  async run(): Promise<void> {
    const { signal } = this.#settings;
    if (signal.aborted) return this.#handlers.close();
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
    await this.#handlers.prepare();
    try {
      await this.#membership.run(this.#stopping.signal);
    } catch (error) {
      throw explained(error, this.#settings.groupId);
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
    const closing = this.#handlers.close().catch(() => undefined);
    await within(this.#settings.cluster.clock, CLOSE_STEP_MS_MAX, closing);
  }
}
