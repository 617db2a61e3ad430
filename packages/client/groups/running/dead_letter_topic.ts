// Creates a dead letter topic before the first write, and again if it is deleted.

import { reason, type Timer } from "@odradek/base";
import { createTopics } from "../../admin/topics.ts";
import type { Connections } from "../../cluster/connections.ts";
import { warnLimited } from "../../consumer/records/record_events.ts";
import { BrokerRefused } from "../../refused.ts";

const NEEDS_CREATE = "it does not exist. Create it, or grant the user CREATE on it";
const CHECK_INTERVAL_MS = 2000;

export class DeadLetterTopic {
  readonly #cluster: Connections;
  readonly name: string;
  #isPrepared = false;
  #writeCount = 0;
  #timer: Timer | undefined;
  #isRecreating = false;

  constructor(cluster: Connections, name: string) {
    this.#cluster = cluster;
    this.name = name;
  }

  /**
   * Creates the topic unless it exists. Returns false without the permission, which a client that
   * writes to an existing topic does not need. Throws BrokerRefused and Fault "network".
   */
  async create(): Promise<boolean> {
    const topic = { name: this.name };
    const outcome = (await createTopics(this.#cluster, [topic])).get(topic);
    const hasFailed = outcome instanceof BrokerRefused && outcome.error !== "TOPIC_ALREADY_EXISTS";
    if (hasFailed && !outcome.error.endsWith("AUTHORIZATION_FAILED")) throw outcome;
    this.#isPrepared = true;
    return !hasFailed;
  }

  /** A producer waits for a missing topic instead of failing, so this checks during the write. */
  async use(write: () => Promise<unknown>): Promise<void> {
    if (!this.#isPrepared) await this.create();
    if (this.#writeCount++ === 0) this.#watch();
    try {
      await write();
    } finally {
      if (--this.#writeCount === 0) this.#timer?.cancel();
    }
  }

  #watch(): void {
    this.#timer = this.#cluster.clock.schedule(CHECK_INTERVAL_MS, () => {
      this.#watch();
      const error = this.#cluster.view.refusals.get(this.name)?.error;
      if (error === "UNKNOWN_TOPIC_OR_PARTITION" && !this.#isRecreating) void this.#recreate();
    });
  }

  async #recreate(): Promise<void> {
    this.#isRecreating = true;
    const why = await this.create().then((isAllowed) => (isAllowed ? "" : NEEDS_CREATE), reason);
    this.#isRecreating = false;
    if (why === "" || this.#writeCount === 0) return;
    const message = `Cannot use the dead letter topic "${this.name}": ${why}`;
    warnLimited(this.#cluster, { code: "ODRADEK_REFUSED", message });
  }
}
