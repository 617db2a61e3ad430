// A static member that was killed keeps its instance id until its session expires. Its successor
// waits for that, but must fail if the id belongs to a member that is alive.

import { sleep } from "@odradek/base";
import type { Connections } from "../../../cluster/connections.ts";
import { BrokerRefused } from "../../../refused.ts";

/** A change of coordinator restarts all sessions, and the member may not notice it. */
const SESSIONS_MAX = 2;
const RETRY_MS = 1000;

export interface InstanceReleaseOptions {
  readonly cluster: Connections;
  readonly groupId: string;
  readonly instanceId: string | null;
}

export class InstanceRelease {
  readonly #options: InstanceReleaseOptions;
  /** Monotonic ms of the first of the consecutive UNRELEASED_INSTANCE_ID responses. */
  #sinceMs: number | undefined;

  constructor(options: InstanceReleaseOptions) {
    this.#options = options;
  }

  get isWaiting(): boolean {
    return this.#sinceMs !== undefined;
  }

  /** Called after any other result of a heartbeat. */
  reset(): void {
    this.#sinceMs = undefined;
  }

  /** Waits before the next attempt. Throws BrokerRefused if the id is still in use by now. */
  async backOff(sessionTimeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    const { cluster, groupId, instanceId } = this.#options;
    const nowMs = cluster.clock.monotonic();
    const what = `Another member of group "${groupId}" has instanceId "${instanceId}"`;
    if (this.#sinceMs === undefined) {
      const wait = `If it was killed, its session expires within ${sessionTimeoutMs} ms`;
      const message = `${what}. ${wait}. Still trying.`;
      cluster.settings.onWarning({ code: "ODRADEK_REFUSED", message });
      this.#sinceMs = nowMs;
    }
    if (nowMs - this.#sinceMs > SESSIONS_MAX * sessionTimeoutMs) {
      this.reset();
      const remedy = "Stop it, or give each member its own instanceId";
      throw new BrokerRefused("UNRELEASED_INSTANCE_ID", `${what} and is alive. ${remedy}`);
    }
    await sleep(cluster.clock, RETRY_MS, signal);
  }
}
