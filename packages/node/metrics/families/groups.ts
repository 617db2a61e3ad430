// Metrics of groups, by the broker that coordinates them.

import type { GroupCount, GroupFigure } from "@odradek/broker";
import { type Family, gauge, labelText, type Series } from "../family.ts";
import type { LagTable } from "../groups/group_lags.ts";

const CLASSIC_STATES = ["Empty", "PreparingRebalance", "CompletingRebalance", "Stable", "Dead"];

export function groupFamilies(counts: readonly GroupCount[]): Family[] {
  const offsets = counts.reduce((sum, { offsetCount }) => sum + offsetCount, 0);
  const classic = counts.filter(({ type }) => type === "classic");
  return [
    gauge(
      "kafka_coordinator_group_groupmetadatamanager_numgroups",
      "Classic groups that this broker coordinates.",
      groupsIn(classic),
    ),
    ...CLASSIC_STATES.map((state) =>
      gauge(
        `kafka_coordinator_group_groupmetadatamanager_numgroups${state.toLowerCase()}`,
        `Classic groups in the state ${state}.`,
        groupsIn(classic.filter((one) => one.state === state)),
      ),
    ),
    gauge(
      "kafka_coordinator_group_groupmetadatamanager_numoffsets",
      "Offsets that groups have committed.",
      offsets,
    ),
    {
      name: "kafka_server_group_coordinator_metrics_group_count",
      help: "Groups by protocol.",
      type: "gauge",
      samples: ["classic", ...Object.keys(STATES)].map((protocol) => ({
        labels: { protocol },
        value: groupsIn(counts.filter(({ type }) => type === protocol)),
      })),
    },
    stateFamily(counts, "consumer"),
    stateFamily(counts, "share"),
    stateFamily(counts, "streams"),
  ];
}

function groupsIn(counts: readonly GroupCount[]): number {
  return counts.reduce((sum, { groupCount }) => sum + groupCount, 0);
}

/** Kafka's labels of the states, by group type. */
const STATES = {
  consumer: ["Empty", "Assigning", "Reconciling", "Stable", "Dead"],
  share: ["Empty", "Stable", "Dead"],
  streams: ["Empty", "NotReady", "Assigning", "Reconciling", "Stable", "Dead"],
} as const;

function stateFamily(counts: readonly GroupCount[], type: keyof typeof STATES): Family {
  return {
    name: `kafka_server_group_coordinator_metrics_${type}_group_count`,
    help: `Groups of the ${type} protocol by state.`,
    type: "gauge",
    samples: STATES[type].map((state) => ({
      labels: { state },
      value: groupsIn(counts.filter((one) => one.type === type && one.state === state)),
    })),
  };
}

/** The value of a committed offset. NaN means that it has no series. */
type Column = (table: LagTable, row: number) => number;

const offsetOf: Column = ({ offsets }, row) => offsets[row] as number;
const lagOf: Column = ({ lags }, row) => lags[row] as number;
const secondsOf: Column = (table, row) =>
  Number.isNaN(lagOf(table, row)) ? Number.NaN : (table.agesMs[row] as number) / 1000;
const add = (a: number, b: number): number => a + b;

export function lagFamilies(tables: readonly LagTable[]): Family[] {
  return [
    streamed(
      "kafka_consumergroup_current_offset",
      "Committed offset of a group: the next offset that it consumes.",
      () => byPartition(tables, offsetOf),
    ),
    streamed(
      "kafka_consumergroup_lag",
      "Consumer lag in records, including those of open transactions.",
      () => byPartition(tables, lagOf),
    ),
    streamed(
      "kafka_consumergroup_current_offset_sum",
      "Committed offsets of a group, summed per topic.",
      () => byTopic(tables, offsetOf, add),
    ),
    streamed("kafka_consumergroup_lag_sum", "Consumer lag of a group, summed per topic.", () =>
      byTopic(tables, lagOf, add),
    ),
    streamed("kafka_consumergroup_members", "Members of a group.", () =>
      byGroup(tables, "consumergroup", "memberCount"),
    ),
    streamed(
      "odradek_group_lag_seconds",
      "Age of the oldest record that a group has not consumed.",
      () => byTopic(tables, secondsOf, Math.max),
    ),
    {
      ...streamed("odradek_group_rebalances_total", "Rebalances of a group.", () =>
        byGroup(tables, "group", "generation"),
      ),
      type: "counter",
    },
  ];
}

function streamed(name: string, help: string, series: () => Series): Family {
  return { name, help, type: "gauge", samples: [], series, isDetailed: true };
}

function* byPartition(tables: readonly LagTable[], column: Column): Series {
  for (const table of tables) {
    const { ofGroups, ofTopics, partitions } = table;
    let labels = "";
    for (let row = 0; row < partitions.length; row++) {
      if (row === 0 || ofGroups[row] !== ofGroups[row - 1] || ofTopics[row] !== ofTopics[row - 1]) {
        labels = labelsAt(table, row);
      }
      const value = column(table, row);
      if (!Number.isNaN(value)) yield [`${labels},partition="${partitions[row]}"`, value];
    }
  }
}

/** With an unknown partition, a total is a lower limit. It is omitted if that is 0. */
function* byTopic(tables: readonly LagTable[], column: Column, combine: typeof add): Series {
  for (const table of tables) {
    const { ofGroups, ofTopics } = table;
    const incomplete = new Set<number>();
    let totals = new Map<number, [labels: string, value: number]>();
    for (let row = 0; row < ofGroups.length; row++) {
      const [topic, value] = [ofTopics[row] as number, column(table, row)];
      if (Number.isNaN(value)) incomplete.add(topic);
      else {
        const total = totals.get(topic);
        if (total === undefined) totals.set(topic, [labelsAt(table, row), value]);
        else total[1] = combine(total[1], value);
      }
      if (ofGroups[row + 1] === ofGroups[row]) continue;
      for (const [one, total] of totals) if (total[1] !== 0 || !incomplete.has(one)) yield total;
      incomplete.clear();
      totals = new Map();
    }
  }
}

function* byGroup(
  tables: readonly LagTable[],
  label: string,
  field: keyof Pick<GroupFigure, "memberCount" | "generation">,
): Series {
  for (const { groups } of tables) {
    for (const group of groups) yield [labelText(label, group.id), group[field]];
  }
}

function labelsAt({ groups, topics, ofGroups, ofTopics }: LagTable, row: number): string {
  const group = labelText("consumergroup", groups[ofGroups[row] as number]?.id ?? "");
  return `${group},${labelText("topic", topics[ofTopics[row] as number] ?? "")}`;
}
