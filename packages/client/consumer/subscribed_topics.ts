// The topics that a consumer reads: a list, or all that match, as topics come and go.

import type { Connections } from "../cluster/connections.ts";
import { mayRetry } from "../refused.ts";

/** A topic, a list of topics, or a function that selects topics by name. */
export type TopicSelection = string | readonly string[] | ((name: string) => boolean);

export class SubscribedTopics {
  readonly #cluster: Connections;
  readonly #topics: TopicSelection;
  #names: readonly string[] = [];
  /** Monotonic ms. */
  #lookedAtMs = 0;

  constructor(cluster: Connections, topics: TopicSelection) {
    this.#cluster = cluster;
    this.#topics = topics;
  }

  /** Whether it is the same selection. */
  isOf(topics: TopicSelection): boolean {
    const isPattern = typeof topics === "function" || typeof this.#topics === "function";
    if (isPattern) return topics === this.#topics;
    return [topics].flat().join(",") === [this.#topics].flat().join(",");
  }

  /** The names; a function is applied to all topics of the cluster. Throws Fault "network". */
  async names(signal: AbortSignal): Promise<readonly string[]> {
    const topics = this.#topics;
    if (typeof topics !== "function") return [topics].flat();
    this.#names = await this.#cluster.persist(() => this.#matching(topics), { signal });
    this.#lookedAtMs = this.#cluster.clock.monotonic();
    return this.#names;
  }

  /** Monotonic ms at which to look for other topics that match; infinite: they are a list. */
  get dueMs(): number {
    if (typeof this.#topics !== "function") return Number.POSITIVE_INFINITY;
    return this.#lookedAtMs + this.#cluster.settings.metadataAgeMsMax;
  }

  /** Whether other topics match than before. */
  async haveChanged(): Promise<boolean> {
    const topics = this.#topics;
    if (typeof topics !== "function") return false;
    this.#lookedAtMs = this.#cluster.clock.monotonic();
    try {
      const names = await this.#matching(topics);
      return names.join(",") !== this.#names.join(",");
    } catch (error) {
      if (mayRetry(error)) return false;
      throw error;
    }
  }

  async #matching(isWanted: (name: string) => boolean): Promise<string[]> {
    const all = await this.#cluster.topics();
    return all.filter(({ isInternal }) => !isInternal).map(({ name }) => name)
      .filter(isWanted).sort();
  }
}
