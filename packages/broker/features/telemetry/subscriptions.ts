// Finds the metrics that a client should push. The result depends only on the metadata and the
// client, so every broker computes the same subscription id and none has to remember it.

import { CONFIG_RESOURCE, type ClusterImage, configKey } from "@odradek/metadata";
import {
  type ClientAttributes,
  INTERVAL_MS_DEFAULT,
  type MetricsSubscription,
  readSubscription,
} from "@odradek/metadata/metrics_subscription";
import { crc32c } from "@odradek/protocol/wire/crc32c";

export interface RequestedMetrics {
  readonly id: number;
  /** The prefixes of the requested names. */
  readonly prefixes: readonly string[];
  readonly intervalMs: number;
}

/** Kafka sends `*`, but franz-go takes it literally and needs the empty prefix of KIP-714. */
const ALL_METRICS = ["*", ""];
const KEY_PREFIX = configKey(CONFIG_RESOURCE.clientMetrics, "");

export function isLibrdkafka(software: Record<"name" | "version", string> | undefined): boolean {
  return /rdkafka|confluent-kafka/.test(`${software?.name} ${software?.version}`);
}

/**
 * librdkafka 2.5.0 aborts its process if no requested prefix matches; 2.5.3 has the fix. Bindings
 * report its version alone, or after their own as in `2.5.0-rdkafka-2.5.0`.
 */
function mayAbort(client: ClientAttributes): boolean {
  const { client_software_name: name = "", client_software_version: version = "" } = client;
  if (!isLibrdkafka({ name, version })) return false;
  return /^v?2\.5\.[0-2]\b/.test(version.split("rdkafka-").at(-1) ?? "");
}

export class MetricsSubscriptions {
  readonly #warn: (message: string) => void;
  /** By their settings. */
  readonly #parsed = new WeakMap<object, MetricsSubscription>();
  readonly #byConfigs = new WeakMap<object, readonly MetricsSubscription[]>();

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  /** The union of the matching subscriptions, with their shortest interval. */
  of(configs: ClusterImage["configs"], client: ClientAttributes): RequestedMetrics {
    const all = this.#byConfigs.get(configs) ?? this.#read(configs);
    const matching = mayAbort(client) ? [] : all.filter(({ matches }) => matches(client));
    const names = new Set(matching.flatMap((one) => one.prefixes));
    const prefixes = names.has("*") ? ALL_METRICS : [...names].sort();
    const intervalMs = Math.min(INTERVAL_MS_DEFAULT, ...matching.map((one) => one.intervalMs));
    const bytes = Buffer.from(`${client.client_instance_id} ${intervalMs} ${prefixes}`);
    return { id: crc32c(bytes) | 0, prefixes, intervalMs };
  }

  #read(configs: ClusterImage["configs"]): readonly MetricsSubscription[] {
    const all: MetricsSubscription[] = [];
    for (const [key, settings] of configs) {
      if (!key.startsWith(KEY_PREFIX)) continue;
      const subscription = this.#parsed.get(settings) ?? readSubscription(settings);
      if (subscription.problem !== undefined && !this.#parsed.has(settings)) {
        const name = JSON.stringify(key.slice(KEY_PREFIX.length));
        this.#warn(`Client metrics subscription ${name} is ignored: ${subscription.problem}`);
      }
      this.#parsed.set(settings, subscription);
      all.push(subscription);
    }
    this.#byConfigs.set(configs, all);
    return all;
  }
}
