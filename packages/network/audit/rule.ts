// How a request and its response become the resources of an audit event. A rule copies the fields
// that it knows to be free of secrets, so a new field is not logged until a rule names it.

import type { Uuid } from "@odradek/base";
import type { AnyApi, Request, ResponseDraft } from "@odradek/protocol/schema/mod";
import type { RequestContext } from "../context.ts";
import type { AuditResource, AuditValues } from "./event.ts";

/** The committed metadata at the arrival of a request. */
export interface AuditView {
  topicName(id: Uuid): string | undefined;
  /** The redacted new and previous values. `replaces`: keys that are not listed are deleted. */
  configChanges(resource: AuditedConfigs, replaces: boolean): readonly AuditValues[];
  tokenId?(hmac: Uint8Array): string | undefined;
}

export interface AuditedConfigs {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly configs: readonly { readonly name: string; readonly value: string | null }[];
}

export interface ChangedResource extends Pick<AuditResource, "type" | "name" | "partition"> {
  /** The response's top-level error applies too. */
  readonly errorCode?: number | undefined;
  /** Called only for the resources that fit in the event. */
  readonly values?: () => AuditValues | undefined;
}

export interface AuditRule<Body = unknown, Reply = unknown> {
  /** For an API that ordinary clients use too. It runs for each request, so it must be cheap. */
  applies?(request: Body, context: RequestContext): boolean;
  /** Whether a completed request turns out to be an ordinary client's. */
  isRoutine?(request: Body, response: Reply, context: RequestContext): boolean;
  details?(request: Body): AuditValues;
  resources(request: Body, response: Reply, view: AuditView): Iterable<ChangedResource>;
}

export function rule<A extends AnyApi>(typed: AuditRule<Request<A>, ResponseDraft<A>>): AuditRule {
  return typed;
}

/** Finds entries by key, since responses need not be in the order of their requests. */
export function lookup<T, Key>(
  entries: readonly T[],
  keyOf: (entry: T) => Key,
): (key: Key) => T | undefined {
  let index: Map<Key, T> | undefined;
  return (key) => (index ??= new Map(entries.values().map((one) => [keyOf(one), one]))).get(key);
}

interface PartitionResult {
  readonly partitionIndex: number;
  readonly errorCode?: number;
}

interface TopicPartitions<Partition> {
  readonly name: string;
  readonly partitions: readonly Partition[];
}

/** One resource per partition. A response with a top-level error may list none. */
export function* partitionResources<Partition extends PartitionResult>(
  requested: readonly TopicPartitions<Partition>[],
  results: readonly TopicPartitions<PartitionResult>[],
  valuesOf?: (partition: Partition) => AuditValues,
): Generator<ChangedResource> {
  // A request may list a topic several times. An array for every topic would take too much memory.
  const lastOf = lookup(requested, ({ name }) => name);
  const repeated = requested.filter((topic) => lastOf(topic.name) !== topic);
  const earlier = Map.groupBy(repeated, ({ name }) => name);
  const indexes = new Map<string, (partition: number) => Partition | undefined>();
  const find = (name: string, partition: number): Partition | undefined => {
    if (!indexes.has(name)) {
      const entries = [...(earlier.get(name) ?? []), lastOf(name)];
      const all = entries.flatMap((topic) => topic?.partitions ?? []);
      indexes.set(
        name,
        lookup(all, ({ partitionIndex }) => partitionIndex),
      );
    }
    return indexes.get(name)?.(partition);
  };
  for (const { name, partitions } of results.length > 0 ? results : requested) {
    for (const { partitionIndex: partition, errorCode } of partitions) {
      const values = (): AuditValues | undefined => {
        const entry = valuesOf && find(name, partition);
        return entry && valuesOf?.(entry);
      };
      yield { type: "Topic", name, partition, errorCode, values };
    }
  }
}

export const BROKER_LOGGER = 8;
const CONFIG_TYPES: Readonly<Record<number, string>> = {
  2: "Topic",
  4: "Broker",
  [BROKER_LOGGER]: "BrokerLogger",
  16: "ClientMetrics",
  32: "Group",
};

type ConfigResult = Omit<AuditedConfigs, "configs"> & { readonly errorCode: number };

export function* configResources(
  requested: readonly AuditedConfigs[],
  results: readonly ConfigResult[],
  changesOf: (resource: AuditedConfigs) => readonly AuditValues[],
): Generator<ChangedResource> {
  const find = lookup(requested, (one) => `${one.resourceType} ${one.resourceName}`);
  for (const { resourceType, resourceName: name, errorCode } of results) {
    const values = (): AuditValues | undefined => {
      const resource = find(`${resourceType} ${name}`);
      return resource && { configs: changesOf(resource) };
    };
    yield { type: CONFIG_TYPES[resourceType] ?? "Unknown", name, errorCode, values };
  }
}
