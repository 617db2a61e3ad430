// The configs of a queue's share group: those that a worker acts on, and those that it sets.

import { reason, sleep } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { alterConfigs } from "../../admin/alter_configs.ts";
import { type ConfigEntry, describeConfigs, RESOURCE_TYPES } from "../../admin/configs.ts";
import { unwrap } from "../../admin/outcome.ts";
import type { Connections } from "../../cluster/connections.ts";
import type { RecordEvents } from "../../consumer/records/record_events.ts";
import { BrokerRefused, mayRetry } from "../../refused.ts";

export const GROUP_KEYS = {
  reset: "share.auto.offset.reset",
  isolation: "share.isolation.level",
  deadLetters: "errors.deadletterqueue.topic.name",
  copiesRecord: "errors.deadletterqueue.copy.record.enable",
  deliveryLimit: "share.delivery.count.limit",
  backoff: "odradek.share.delivery.backoff.ms",
  backoffMax: "odradek.share.delivery.backoff.max.ms",
  keyOrder: "odradek.share.key.order.enable",
} as const;

export type GroupKey = keyof typeof GROUP_KEYS;

/** Kafka's config source of a value that is set on the group. */
const GROUP_SOURCE = 8;
const AGE_MS_MAX = 60_000;
/** The default of `share.delivery.count.limit`, which Kafka 4.2 does not report. */
const DEFAULT_LIMIT = 5;
/** How long a worker waits for a broker to apply a config. */
const PROPAGATION_MS_MAX = 2000;
const POLL_MS = 20;

export class GroupConfigs {
  readonly #cluster: Connections;
  readonly #events: RecordEvents;
  readonly #group: { readonly type: "group"; readonly name: string };
  #entries = new Map<string, Pick<ConfigEntry, "value" | "source">>();
  /** Monotonic ms. */
  #dueMs = 0;

  constructor(cluster: Connections, groupId: string, events: RecordEvents) {
    this.#cluster = cluster;
    this.#events = events;
    this.#group = { type: "group", name: groupId };
  }

  /** The number of deliveries after which the broker gives a record up. */
  get deliveryLimit(): number {
    this.#refresh();
    return Number(this.#entries.get(GROUP_KEYS.deliveryLimit)?.value) || DEFAULT_LIMIT;
  }

  /** The value, if it is set on the group. An outdated value is read again in the background. */
  own(key: GroupKey): string | undefined {
    this.#refresh();
    const entry = this.#entries.get(GROUP_KEYS[key]);
    return (entry?.source === GROUP_SOURCE && entry.value?.trim()) || undefined;
  }

  isEnabled(key: GroupKey): boolean {
    return this.own(key)?.toLowerCase() === "true";
  }

  /** Throws BrokerRefused and Fault "network". */
  async load(): Promise<void> {
    const group = this.#group;
    const keys = Object.values(GROUP_KEYS);
    this.#dueMs = this.#cluster.clock.monotonic() + AGE_MS_MAX;
    const outcome = (await describeConfigs(this.#cluster, [group], { keys })).get(group);
    if (outcome instanceof BrokerRefused && isDenied(outcome)) {
      throw new BrokerRefused(outcome.error, "the user needs DESCRIBE_CONFIGS on the group");
    }
    this.#entries = new Map(unwrap(outcome).map((entry) => [entry.name, entry]));
  }

  /** Sets those that the group lacks, and waits until brokers apply them. Throws like `load`. */
  async setDefaults(defaults: readonly (readonly [GroupKey, string])[]): Promise<void> {
    const cluster = this.#cluster;
    const missing = defaults
      .filter(([key]) => this.own(key) === undefined)
      .map(([key, value]) => [GROUP_KEYS[key], value] as const);
    if (missing.length === 0) return;
    const change = { ...this.#group, set: Object.fromEntries(missing) };
    const outcome = (await alterConfigs(cluster, [change])).get(change);
    if (outcome instanceof BrokerRefused) {
      const configs = missing.map((pair) => pair.join("=")).join(",");
      const why = isDenied(outcome) ? "the user needs ALTER_CONFIGS on the group" : outcome.message;
      throw new BrokerRefused(outcome.error, `cannot set the group configs ${configs}: ${why}`);
    }
    for (const [name, value] of missing) this.#entries.set(name, { value, source: GROUP_SOURCE });
    const applied = [...cluster.view.nodes.keys()].map((node) => this.#untilApplied(node, change));
    await within(cluster.clock, PROPAGATION_MS_MAX, Promise.allSettled(applied));
  }

  #refresh(): void {
    if (this.#cluster.clock.monotonic() < this.#dueMs) return;
    this.load().catch((error: unknown) => {
      if (!(error instanceof BrokerRefused) || mayRetry(error)) return;
      const what = "Cannot read the group's configs, so the previous ones apply";
      this.#events.warn("ODRADEK_REFUSED", `${what}: ${reason(error)}`);
    });
  }

  /** Each leader applies the configs from its own copy of the metadata. */
  async #untilApplied(node: number, { set }: { set: Record<string, string> }): Promise<void> {
    const { clock } = this.#cluster;
    const resource = { resourceType: RESOURCE_TYPES.group, resourceName: this.#group.name };
    const resources = [{ ...resource, configurationKeys: Object.keys(set) }];
    for (const endMs = clock.monotonic() + PROPAGATION_MS_MAX; clock.monotonic() < endMs;) {
      const { results } = await this.#cluster.ask({ node }, DescribeConfigs, { resources });
      if (results[0]?.configs.every(({ name, value }) => value === set[name])) return;
      await sleep(clock, POLL_MS);
    }
  }
}

function isDenied({ error }: BrokerRefused): boolean {
  return error.endsWith("AUTHORIZATION_FAILED");
}
