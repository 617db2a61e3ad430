// Maps the properties of Kafka's consumer to options of the client, with Kafka's defaults.

import { keyOf } from "@odradek/base";
import {
  type AssignorName,
  type Cluster,
  GroupConsumer,
  type GroupConsumerOptions,
  type Rebalance,
} from "@odradek/client";
import type { FetchSettings } from "@odradek/client/consumer/fetch_request";
import { Failure } from "../failure.ts";
import { type ClientProperties, parseProperties, withoutUndefined } from "./parse.ts";
import type { OffsetReset } from "./values.ts";

export type ConsumerProperties = ClientProperties<"consumer">;

/** The default of Kafka's tools, which leaves the group open to eager members. */
const DEFAULT_ASSIGNORS: readonly AssignorName[] = ["range", "cooperative-sticky"];
const CLASSIC_ONLY = [
  "partition.assignment.strategy",
  "session.timeout.ms",
  "heartbeat.interval.ms",
] as const;

/** Adds the group of `--group`. Throws Failure if the flags contradict a property. */
export function consumerProperties(
  given: ReadonlyMap<string, string>,
  { group, include }: { readonly group?: string; readonly include?: string },
): ConsumerProperties {
  const properties = parseProperties("consumer", given);
  const { "group.id": groupId = group } = properties;
  if (group !== undefined && group !== groupId) {
    throw new Failure(`--group "${group}" and the property group.id "${groupId}" conflict`);
  }
  if (include !== undefined && properties["exclude.internal.topics"] === false) {
    const remedy = "remove exclude.internal.topics=false, and read them with --topic";
    throw new Failure(`--include never matches internal topics: ${remedy}`);
  }
  return groupId === undefined ? properties : { ...properties, "group.id": groupId };
}

export function fetchSettings(properties: ConsumerProperties): Partial<FetchSettings> {
  return withoutUndefined({
    isolationLevel: properties["isolation.level"] ?? "read_uncommitted",
    maxWaitMs: properties["fetch.max.wait.ms"],
    minBytes: properties["fetch.min.bytes"],
    maxBytes: properties["fetch.max.bytes"],
    partitionBytesMax: properties["max.partition.fetch.bytes"],
    rack: properties["client.rack"],
  });
}

/** The reset that a flag demands. Throws Failure if the property says otherwise. */
export function resetByFlag(
  flag: string,
  reset: "earliest" | "latest",
  { "auto.offset.reset": property = reset }: ConsumerProperties,
): OffsetReset {
  if (property === reset) return reset;
  const name = typeof property === "string" ? property : "by_duration";
  throw new Failure(`${flag} and auto.offset.reset=${name} conflict`);
}

/** The client's option, which also applies when an offset is out of range. */
export function resetOption(reset: OffsetReset): "earliest" | "latest" | "fail" {
  if (reset === "none") return "fail";
  return typeof reset === "string" ? reset : "earliest";
}

export interface MemberOptions {
  readonly groupId: string;
  readonly reset: OffsetReset;
  readonly onRebalance?: (rebalance: Rebalance) => void;
}

/** Throws Failure for a property that does not apply to the selected protocol. */
export function groupConsumer(
  cluster: Cluster,
  properties: ConsumerProperties,
  { groupId, reset, onRebalance }: MemberOptions,
): GroupConsumer {
  const consumer: GroupConsumer = new GroupConsumer(cluster, {
    groupId,
    ...fetchSettings(properties),
    ...memberSettings(properties),
    reset: resetOption(reset),
    async onRebalance(rebalance) {
      onRebalance?.(rebalance);
      if (typeof reset === "string" || rebalance.type !== "assigned") return;
      const committed = new Set((await cluster.admin.listGroupOffsets(groupId)).map(keyOf));
      const offset = startTime(reset, cluster);
      for (const { topic, partition } of rebalance.partitions) {
        if (!committed.has(keyOf({ topic, partition })))
          consumer.seek({ topic, partition, offset });
      }
    },
  });
  return consumer;
}

/** Where `by_duration` starts (KIP-1106). */
export function startTime({ ageMs }: { readonly ageMs: number }, { clock }: Cluster): Date {
  return new Date(Math.max(0, clock.now() - ageMs));
}

function memberSettings(properties: ConsumerProperties): Partial<GroupConsumerOptions> {
  const { "group.protocol": groupProtocol = "classic" } = properties;
  const isClassic = groupProtocol === "classic";
  const foreign = isClassic ? (["group.remote.assignor"] as const) : CLASSIC_ONLY;
  const name = foreign.find((one) => one in properties);
  if (name !== undefined) {
    throw new Failure(`${name} does not apply to group.protocol=${groupProtocol}: remove it`);
  }
  const isCommitting = properties["enable.auto.commit"] ?? true;
  return withoutUndefined({
    groupProtocol,
    assignors: isClassic
      ? (properties["partition.assignment.strategy"] ?? DEFAULT_ASSIGNORS)
      : undefined,
    serverAssignor: properties["group.remote.assignor"],
    sessionTimeoutMs: properties["session.timeout.ms"],
    heartbeatMs: properties["heartbeat.interval.ms"],
    instanceId: properties["group.instance.id"],
    rebalanceTimeoutMs: properties["max.poll.interval.ms"],
    autoCommitMs: isCommitting ? properties["auto.commit.interval.ms"] : false,
  });
}
