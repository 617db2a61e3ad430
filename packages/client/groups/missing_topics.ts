// A group reads a topic that does not exist as soon as it is created. Until then the program
// is told, since the name may be a typing error.

import type { Connections } from "../cluster/connections.ts";
import { BrokerRefused, mayRetry } from "../refused.ts";

export interface MissingTopicsOptions {
  readonly cluster: Connections;
  readonly groupId: string;
}

export class MissingTopics {
  readonly #options: MissingTopicsOptions;
  readonly #told = new Set<string>();

  constructor(options: MissingTopicsOptions) {
    this.#options = options;
  }

  /** Warns once of each topic that is missing. */
  async tell(topics: readonly string[]): Promise<void> {
    const { cluster, groupId } = this.#options;
    for (const topic of topics) {
      if (this.#told.has(topic) || !(await this.#isMissing(topic))) continue;
      this.#told.add(topic);
      const message =
        `Group "${groupId}" is waiting for topic "${topic}", which does not exist: ` +
        "it will be consumed once it is created";
      cluster.settings.onWarning({ code: "ODRADEK_REFUSED", message });
    }
  }

  async #isMissing(topic: string): Promise<boolean> {
    try {
      await this.#options.cluster.topic(topic);
      return false;
    } catch (error) {
      if (error instanceof BrokerRefused) return error.error === "UNKNOWN_TOPIC_OR_PARTITION";
      // Without a connection nothing is known, and others tell of that.
      if (mayRetry(error)) return false;
      throw error;
    }
  }
}
