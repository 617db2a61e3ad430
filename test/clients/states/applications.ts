// One application for each client and group protocol. Each copies a topic in transactions, so it
// uses a consumer, a producer and both coordinators.

import { type Cluster, connect, unwrap } from "@odradek/client";
import { eventually } from "../../harness/wait.ts";
import { createTopic } from "../groups/feed.ts";
import type { Journal } from "../groups/journal.ts";
import type { StartMember } from "../groups/members.ts";
import { ObservedGroup } from "../groups/observed_group.ts";

export interface Variant {
  /** Also the `client.id`. */
  readonly name: string;
  readonly startMember: StartMember;
  /** The assignor, if the member uses the classic protocol. */
  readonly classic?: string;
}

export interface Clients {
  readonly variants: readonly Variant[];
  /** Their members only consume, so a state must add them to `variants` itself. */
  readonly readOnlyVariants: readonly Variant[];
  readonly journal: Journal;
}

/** More than the eight that share a home reactor. */
const PARTITIONS = 9;
export const OUTPUT = "output";

export class Applications implements AsyncDisposable {
  readonly cluster: Cluster;
  /** The client ids. */
  readonly names: readonly string[];
  readonly #clients: Clients;
  readonly #bootstrap: string;
  readonly #groups = new Map<Variant, ObservedGroup>();

  constructor(bootstrap: string, clients: Clients) {
    this.cluster = connect(bootstrap, { onWarning: () => undefined });
    this.names = clients.variants.map(({ name }) => name);
    this.#clients = clients;
    this.#bootstrap = bootstrap;
  }

  /** Creates the topics, with records and a committed offset in each partition of the input. */
  async prepare(groupIdOf: (name: string) => string = (name) => name): Promise<void> {
    const { cluster } = this;
    await createTopic(cluster.admin, OUTPUT, 1);
    for (const variant of this.#clients.variants) {
      const { name, startMember } = variant;
      const context = { cluster, bootstrap: this.#bootstrap, startMember, hasCallbacks: true };
      const { journal } = this.#clients;
      const group = new ObservedGroup(groupIdOf(name), { ...context, journal });
      this.#groups.set(variant, group);
      await group.feed.addTopic(name, PARTITIONS);
      const offsets = Array.from({ length: PARTITIONS }, (_, partition) => ({
        topic: name,
        partition,
        offset: 0,
      }));
      // The coordinator may not know the topic yet.
      await eventually(async () => {
        (await cluster.admin.alterGroupOffsets(group.id, offsets)).forEach(unwrap);
      });
      group.feed.resume();
      await group.until(() => ([...group.feed.ends.values()].includes(0) ? "no input" : undefined));
      await group.feed.pause();
    }
  }

  /** Starts a member of each group. One that discards its committed offset skips records. */
  start({ isReadOnly = false, suffix = "" } = {}): void {
    for (const [{ name, classic }, group] of this.#groups) {
      const options = { ...(!isReadOnly && { output: OUTPUT }), ...(classic && { classic }) };
      group.start(`${name}${suffix}`, { topic: name, reset: "latest", ...options });
    }
  }

  async assigned(): Promise<void> {
    for (const [{ name }, group] of this.#groups) {
      await group.until(() => (group.history.ownedBy(name).length > 0 ? undefined : "unassigned"));
    }
  }

  /** Resolves when each has committed new records of every partition. Rejects if one fails. */
  async progress(): Promise<void> {
    await Promise.all(this.#groups.values().map((group) => group.stable()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const group of this.#groups.values()) await group[Symbol.asyncDispose]();
    await this.cluster.close();
  }
}
