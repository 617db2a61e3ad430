// Throttles the copying of reassignments (KIP-73). Brokers have the rates, and topics list the
// replicas to which the rates apply. The lists name only partitions in flight, since the normal
// replication of a listed partition counts against the rate.

import type { TopicPartition } from "@odradek/base";
import { BrokerRefused, type Cluster, type ConfigChange, unwrap } from "@odradek/client";
import type { ConfigResource } from "@odradek/client/admin/configs";
import { ifResponding } from "../snapshot/responding.ts";

export const THROTTLE_RATES = [
  "leader.replication.throttled.rate",
  "follower.replication.throttled.rate",
] as const;
export const DIRECTORY_THROTTLE_RATE = "replica.alter.log.dirs.io.max.bytes.per.second";
export const THROTTLED_SOURCES = "leader.replication.throttled.replicas";
export const THROTTLED_DESTINATIONS = "follower.replication.throttled.replicas";

const LISTS = [THROTTLED_SOURCES, THROTTLED_DESTINATIONS];
/** The config sources of a topic's and of one broker's dynamic value. */
const OWN_SOURCES = [1, 2];
/** The source of the values of the broker resource "", which apply to all brokers. */
const CLUSTER_SOURCES = [3];
const RESOURCES_PER_REQUEST = 500;

/** The brokers that a partition is copied from and to. */
export interface Copying extends TopicPartition {
  readonly sources: readonly number[];
  readonly destinations: readonly number[];
}

type Values = Readonly<Record<string, string>>;

/** The lists of throttled replicas for partitions of one topic. */
export function throttledReplicas(copying: readonly Copying[]): Values {
  const listOf = (side: "sources" | "destinations"): string =>
    copying
      .flatMap((one) => one[side].map((id) => `${one.partition}:${id}`))
      .sort()
      .join(",");
  return {
    [THROTTLED_SOURCES]: listOf("sources"),
    [THROTTLED_DESTINATIONS]: listOf("destinations"),
  };
}

export class Throttles {
  readonly #cluster: Cluster;
  /** The topics whose lists this run owns; undefined for all. */
  readonly #scope: ReadonlySet<string> | undefined;
  /** The lists of each owned topic with any. A list that is `*` is the operator's, and stays. */
  readonly #lists: Map<string, Values>;
  /** Whether an earlier or concurrent reassignment has set throttles. */
  readonly isInherited: boolean;
  /** Whether that applies to the owned topics. */
  readonly isThrottled: boolean;
  /** Whether it applies to other topics, whose reassignment then shares the brokers' rates. */
  readonly #isShared: boolean;
  /** The rates to restore on each broker whose rates were replaced. */
  readonly #replaced = new Map<number, Values>();
  /** The rates that this run has chosen for each broker. */
  readonly #applied = new Map<number, Values>();

  private constructor(cluster: Cluster, lists: Map<string, Values>, scope?: Iterable<string>) {
    this.#cluster = cluster;
    this.#scope = scope && new Set(scope);
    this.#lists = new Map([...lists].filter(([topic]) => this.owns(topic)));
    const listed = [...lists].filter(([, one]) => Object.values(one).some((list) => list !== "*"));
    this.isInherited = listed.length > 0;
    this.isThrottled = listed.some(([topic]) => this.owns(topic));
    this.#isShared = listed.some(([topic]) => !this.owns(topic));
  }

  static async read(cluster: Cluster, scope?: Iterable<string>): Promise<Throttles> {
    const topics = await cluster.admin.listTopics();
    const resources = topics.map(({ name }) => ({ type: "topic", name }) as const);
    return new Throttles(cluster, await readOwnValues(cluster, resources, LISTS), scope);
  }

  owns(topic: string): boolean {
    return this.#scope?.has(topic) ?? true;
  }

  /** Lists exactly these partitions. */
  async list(copying: readonly Copying[]): Promise<void> {
    const byTopic = Map.groupBy(copying, ({ topic }) => topic);
    const changes: ConfigChange[] = [];
    for (const name of new Set([...this.#lists.keys(), ...byTopic.keys()])) {
      const before = this.#lists.get(name) ?? {};
      const some = byTopic.get(name);
      const wanted = some === undefined ? {} : throttledReplicas(some);
      const keys = LISTS.filter((key) => before[key] !== "*" && before[key] !== wanted[key]);
      if (keys.length > 0) changes.push({ type: "topic", name, ...changeTo(wanted, keys) });
    }
    await this.#alter(changes);
    for (const { name, set, unset = [] } of changes) {
      const kept = Object.entries(this.#lists.get(name) ?? {});
      const values = {
        ...Object.fromEntries(kept.filter(([key]) => !unset.includes(key))),
        ...set,
      };
      if (Object.keys(values).length > 0) this.#lists.set(name, values);
      else this.#lists.delete(name);
    }
  }

  /**
   * Sets each broker's rates once; 0 means no limit. A default rate replaces neither a lower one
   * nor that of another reassignment. Returns the rates that were kept for that reason.
   */
  async limit(
    brokers: Iterable<number>,
    bytesPerSecond: number,
    { isDefault = false } = {},
  ): Promise<number[]> {
    const rate = bytesPerSecond === 0 ? Number.MAX_SAFE_INTEGER : bytesPerSecond;
    const choose = (current = `${rate}`): string =>
      isDefault && (this.#isShared || Number(current) < rate) ? current : `${rate}`;
    const chosen: number[] = [];
    for (const id of brokers) {
      if (this.#replaced.has(id)) continue;
      const before = await this.#ratesOf(id);
      const current = { ...(await this.#ratesOf("")), ...before };
      const set = Object.fromEntries(THROTTLE_RATES.map((key) => [key, choose(current[key])]));
      await this.#alter([{ type: "broker", name: `${id}`, set }]);
      this.#replaced.set(id, this.isInherited ? {} : before);
      this.#applied.set(id, set);
      chosen.push(...Object.values(set).map(Number));
    }
    return chosen.filter((one) => one !== rate);
  }

  /** Sets the rates again where another client has removed them. A changed rate stays. */
  async renew(liveBrokers: ReadonlySet<number>): Promise<void> {
    for (const [id, applied] of this.#applied) {
      const current = liveBrokers.has(id) && (await ifResponding(this.#cluster, this.#ratesOf(id)));
      if (!current || THROTTLE_RATES.every((key) => key in current)) continue;
      await this.#alter([{ type: "broker", name: `${id}`, set: { ...applied, ...current } }]);
    }
  }

  /** The lists go last, so that a run that is interrupted here is recognized by them. */
  async clear(liveBrokers: ReadonlySet<number>, warn: (message: string) => void): Promise<void> {
    if (await this.#isStillShared()) {
      await this.list([]);
      // The last run removes the rates. Two that end together must not each leave it to the other.
      if (await this.#isStillShared()) return;
    }
    const changes = [...liveBrokers].flatMap((id): ConfigChange[] => {
      const values = this.#replaced.get(id) ?? (this.isInherited ? {} : undefined);
      return values ? [{ type: "broker", name: `${id}`, ...changeTo(values, THROTTLE_RATES) }] : [];
    });
    await this.#alter(changes);
    const registered = this.isInherited
      ? (await this.#cluster.admin.describeCluster({ includeFenced: true })).nodes
      : [];
    await this.list([]);
    // Only a broker itself accepts changes of its configuration.
    const throttled = new Set([...this.#replaced.keys(), ...registered.map(({ id }) => id)]);
    for (const id of throttled.difference(liveBrokers)) {
      warn(
        `Broker ${id} is down, and may still be throttled. If it returns, run odradek configs ` +
          `alter --broker ${id} --delete-config ${THROTTLE_RATES.join(",")}`,
      );
    }
  }

  async #isStillShared(): Promise<boolean> {
    if (this.#scope === undefined) return false;
    return (await Throttles.read(this.#cluster, this.#scope)).#isShared;
  }

  async #ratesOf(id: number | ""): Promise<Values> {
    const resource = { type: "broker", name: `${id}` } as const;
    return (await readOwnValues(this.#cluster, [resource], THROTTLE_RATES)).get(`${id}`) ?? {};
  }

  async #alter(changes: readonly ConfigChange[]): Promise<void> {
    for (let at = 0; at < changes.length; at += RESOURCES_PER_REQUEST) {
      const some = changes.slice(at, at + RESOURCES_PER_REQUEST);
      for (const outcome of (await this.#cluster.admin.alterConfigs(some)).values()) {
        if (!isDeleted(outcome)) unwrap(outcome);
      }
    }
  }
}

/** The brokers among these that have a throttle of their own for moves between log directories. */
export async function readDirectoryThrottles(
  cluster: Cluster,
  brokers: Iterable<number>,
): Promise<number[]> {
  const resources = [...brokers].map((id) => ({ type: "broker", name: `${id}` }) as const);
  const found = await readOwnValues(cluster, resources, [DIRECTORY_THROTTLE_RATE]);
  return [...found.keys()].map(Number).sort((a, b) => a - b);
}

function changeTo(values: Values, keys: readonly string[]): Pick<ConfigChange, "set" | "unset"> {
  return {
    set: Object.fromEntries(Object.entries(values).filter(([key]) => keys.includes(key))),
    unset: keys.filter((key) => values[key] === undefined),
  };
}

/** The values that are set on the resources themselves, by resource name. */
async function readOwnValues(
  { admin }: Cluster,
  resources: readonly ConfigResource[],
  keys: readonly string[],
): Promise<Map<string, Values>> {
  const found = new Map<string, Values>();
  for (let at = 0; at < resources.length; at += RESOURCES_PER_REQUEST) {
    const some = resources.slice(at, at + RESOURCES_PER_REQUEST);
    for (const [resource, outcome] of await admin.describeConfigs(some, { keys })) {
      // The plan reports such topics as unknown.
      if (outcome instanceof BrokerRefused && outcome.error === "TOPIC_AUTHORIZATION_FAILED")
        continue;
      const sources = resource.name === "" ? CLUSTER_SOURCES : OWN_SOURCES;
      const entries = (isDeleted(outcome) ? [] : unwrap(outcome)).flatMap(
        ({ name, value, source }) =>
          value && keys.includes(name) && sources.includes(source) ? [[name, value]] : [],
      );
      if (entries.length > 0) found.set(resource.name, Object.fromEntries(entries));
    }
  }
  return found;
}

export function isDeleted(outcome: unknown): boolean {
  return outcome instanceof BrokerRefused && outcome.error === "UNKNOWN_TOPIC_OR_PARTITION";
}
