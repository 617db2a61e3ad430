// Metrics of groups, by the broker that coordinates them.

import { type Family, gauge, labelText, type Rows } from "../family.ts";
import type { ExportedLag, GroupLag } from "../group_lags.ts";

const GROUPS = "kafka_consumergroup";

type Of = readonly [group: GroupLag, one: ExportedLag];

/** `withLags`: of each group and partition, too. */
export function groupFamilies(
  groups: readonly GroupLag[],
  { withLags }: { readonly withLags: boolean },
): Family[] {
  const offsetCount = groups
    .filter(({ type }) => type !== "share")
    .reduce((sum, { offsets }) => sum + offsets.length, 0);
  return [
    gauge(
      "kafka_coordinator_group_groupmetadatamanager_numgroups",
      "Groups that this broker coordinates.",
      groups.length,
    ),
    gauge(
      "kafka_coordinator_group_groupmetadatamanager_numoffsets",
      "Offsets that groups have committed.",
      offsetCount,
    ),
    {
      name: "kafka_server_group_coordinator_metrics_group_count",
      help: "Groups by protocol.",
      type: "gauge",
      samples: [...Map.groupBy(groups, ({ type }) => type)].map(([protocol, { length }]) => ({
        labels: { protocol },
        value: length,
      })),
    },
    stateFamily(groups, "consumer"),
    stateFamily(groups, "share"),
    stateFamily(groups, "streams"),
    ...(withLags ? lagFamilies(groups) : []),
  ];
}

/** Kafka's labels of the states, by group type. */
const STATES = {
  consumer: ["Empty", "Assigning", "Reconciling", "Stable"],
  share: ["Empty", "Stable"],
  streams: ["Empty", "NotReady", "Assigning", "Reconciling", "Stable"],
} as const;

function stateFamily(groups: readonly GroupLag[], type: keyof typeof STATES): Family {
  const ofType = groups.filter((group) => group.type === type);
  const byState = Map.groupBy(ofType, ({ state }) => state);
  return {
    name: `kafka_server_group_coordinator_metrics_${type}_group_count`,
    help: `Groups of the ${type} protocol by state.`,
    type: "gauge",
    samples: STATES[type].map((state) => ({
      labels: { state },
      value: byState.get(state)?.length ?? 0,
    })),
  };
}

function lagFamilies(groups: readonly GroupLag[]): Family[] {
  const all = groups.flatMap((group) => group.offsets.map((one): Of => [group, one]));
  const known = all.filter(([, { lag }]) => lag !== null);
  const labels = all.map(([{ id }, { topic, partition }]) =>
    `${labelsOf(id, topic)},${labelText("partition", partition)}`
  );
  const [byTopic, knownByTopic] = [topicsOf(all), topicsOf(known)];
  const sum = (some: readonly Of[], of: (one: ExportedLag) => number): number =>
    some.reduce((so, [, one]) => so + of(one), 0);
  // As in kafka_exporter, trailing transaction markers count.
  const lagOf = ({ offsetLag }: ExportedLag): number => Math.max(0, offsetLag ?? 0);
  return [
    rowsOf("current_offset", "Committed offset of a group: the next offset that it consumes.", {
      labels,
      values: all.map(([, one]) => one.offset),
    }),
    rowsOf("lag", "Consumer lag in records, including those of open transactions.", {
      labels: labels.filter((_, i) => all[i]?.[1].lag !== null),
      values: known.map(([, one]) => lagOf(one)),
    }),
    rowsOf("current_offset_sum", "Committed offsets of a group, summed per topic.", {
      labels: [...byTopic.keys()],
      values: [...byTopic.values()].map((some) => sum(some, (one) => one.offset)),
    }),
    rowsOf("lag_sum", "Consumer lag of a group, summed per topic.", {
      labels: [...knownByTopic.keys()],
      values: [...knownByTopic.values()].map((some) => sum(some, lagOf)),
    }),
    rowsOf("members", "Members of a group.", {
      labels: groups.map(({ id }) => labelText("consumergroup", id)),
      values: groups.map(({ memberCount }) => memberCount),
    }),
    {
      ...rowsOf("", "Age of the oldest record that a group has not consumed.", {
        labels: [...knownByTopic.keys()],
        values: [...knownByTopic.values()].map((some) =>
          some.reduce((most, [, one]) => Math.max(most, one.lagMs), 0) / 1000
        ),
      }),
      name: "odradek_group_lag_seconds",
    },
    {
      ...rowsOf("", "Rebalances of a group.", {
        labels: groups.map(({ id }) => labelText("group", id)),
        values: groups.map(({ generation }) => generation),
      }),
      name: "odradek_group_rebalances_total",
      type: "counter",
    },
  ];
}

function labelsOf(groupId: string, topic: string): string {
  return `${labelText("consumergroup", groupId)},${labelText("topic", topic)}`;
}

/** Groups series by their labels. */
function topicsOf(all: readonly Of[]): ReadonlyMap<string, readonly Of[]> {
  return Map.groupBy(all, ([{ id }, { topic }]) => labelsOf(id, topic));
}

function rowsOf(name: string, help: string, rows: Rows): Family {
  const whole = `${GROUPS}_${name}`;
  return { name: whole, help, type: "gauge", samples: [], rows, isDetailed: true };
}
