// The routes of the overview. Each panel has its own, so a missing permission or a slow broker
// affects only that panel.

import type { TopicView } from "@odradek/client";
import { HttpError } from "@odradek/http";
import { backupHealth } from "@odradek/operations/backup/health";
import { COMMANDS, quoted } from "@odradek/operations/commands";
import { unresponsiveIds } from "@odradek/operations/snapshot/unknown";
import { sumOfRates } from "@odradek/operations/traffic/rates";
import { errorsFirst, type Finding, finding, reportJson } from "@odradek/operations/health/finding";
import { explainedErrorOf } from "../failures.ts";
import { integer, object, text } from "../input.ts";
import { partitionCounts, type TrafficReading } from "../readings/cluster_readings.ts";
import { memoized } from "../readings/memoized.ts";
import { INSPECT_CLUSTER, type RouteContext, route } from "../route.ts";

const NO_INPUT = object({});
const RANKED = 5;
const SUGGESTIONS = 8;

const topicTotals = memoized(
  (topics: readonly TopicView[], traffic: TrafficReading | undefined) => {
    const own = new Set(topics.filter((one) => !one.isInternal).map(({ name }) => name));
    const busy = traffic?.partitions.filter(({ topic }) => own.has(topic));
    const byTopic = Map.groupBy(busy ?? [], ({ topic }) => topic);
    return {
      topics: own.size,
      rates: busy === undefined ? null : sumOfRates(busy),
      busiestTopics: Array.from(byTopic, ([topic, some]) => ({ topic, ...sumOfRates(some) }))
        .filter(({ recordsInRate }) => recordsInRate)
        .sort((a, b) => (b.bytesInRate ?? 0) - (a.bytesInRate ?? 0))
        .slice(0, RANKED),
    };
  },
);

const summary = route({
  input: NO_INPUT,
  async run(_, { readings, groupReadings }) {
    const [{ nodes }, topics, traffic, lags, unknown] = await Promise.all([
      readings.nodes.get(),
      readings.topics.get(),
      readings.traffic.within(0),
      groupReadings.lags.within(0),
      groupReadings.unknown(readings),
    ]);
    const silent = unresponsiveIds(unknown);
    return {
      unknown,
      brokers: nodes.length,
      liveBrokers: nodes.filter(({ id, isFenced }) => !isFenced && !silent.includes(id)).length,
      ...partitionCounts(topics),
      ...topicTotals(topics, traffic),
      groups: lags?.size ?? null,
      incompleteGroups: [...(lags?.values() ?? [])].filter(({ isComplete }) => !isComplete).length,
      laggingGroups: [...(lags?.values() ?? [])]
        .filter(({ lag }) => lag)
        .sort((a, b) => (b.lagSeconds ?? 0) - (a.lagSeconds ?? 0))
        .slice(0, RANKED)
        .map(({ groupId, lag, lagSeconds, trend }) => ({ groupId, lag, lagSeconds, trend })),
    };
  },
});

const FINDINGS_MAX = 50;
const LINKED_TOPICS_MAX = 10;

/** An unavailable cluster is a finding. `diagnosis` is undefined until the deep checks complete. */
async function readFindings({ readings, groupReadings }: RouteContext): Promise<{
  state: readonly Finding[];
  diagnosis: readonly Finding[] | undefined;
}> {
  try {
    // The checks leave out what they may not read, which would look like a healthy cluster.
    await Promise.all([readings.inspectionAccess.get(), readings.unknown()]);
    // This comes first, because it updates `outage`.
    const state = await readings.stateFindings();
    return { state, diagnosis: await groupReadings.diagnosis(readings.outage) };
  } catch (error) {
    const explained = await explainedErrorOf(error, () => [], readings);
    if (!(explained instanceof HttpError) || explained.status !== 503) throw error;
    readings.invalidateFindings();
    groupReadings.invalidateFindings();
    const failure = finding("not-checked", {
      severity: "unknown",
      subject: "cluster",
      message: explained.message,
      remedy: `run ${quoted(COMMANDS.doctor())} to find the nodes that do not respond`,
    });
    return { state: [failure], diagnosis: undefined };
  }
}

const findings = route({
  input: NO_INPUT,
  needs: () => INSPECT_CLUSTER,
  async run(_, context) {
    const { state, diagnosis } = await readFindings(context);
    const all = errorsFirst([...state, ...(diagnosis ?? [])]).map((one) => {
      const { files: _files, ...fields } = reportJson(one);
      const { topics = [] } = one;
      return { ...fields, topics: topics.slice(0, LINKED_TOPICS_MAX), topicCount: topics.length };
    });
    return {
      findings: all.slice(0, FINDINGS_MAX),
      total: all.length,
      isComplete: diagnosis !== undefined,
    };
  },
});

const history = route({
  input: object({ minutes: integer(1, 60) }),
  needs: () => INSPECT_CLUSTER,
  async run({ minutes }, { cluster, readings }) {
    const sinceMs = cluster.clock.now() - minutes * 60_000;
    return { points: (await readings.history.get()).filter(({ timeMs }) => timeMs >= sinceMs) };
  },
});

const quorum = route({
  input: NO_INPUT,
  needs: () => [["Describe", "cluster"]],
  async run(_, { readings }) {
    const lost = (await readings.unreachable.get()).find(({ cause }) => cause === "quorum");
    if (lost !== undefined) throw new HttpError(503, lost.message);
    const { leaderId, leaderEpoch, highWatermark, voters, observers } = await readings.quorum.get();
    const nowMs = Math.max(0, ...voters.map(({ caughtUpAtMs = 0 }) => caughtUpAtMs));
    const members = voters.map(({ id, endOffset, fetchedAtMs }) => ({
      id,
      isLeader: id === leaderId,
      lag: endOffset < 0 ? null : Math.max(0, highWatermark - endOffset),
      silentMs: fetchedAtMs === undefined ? null : Math.max(0, nowMs - fetchedAtMs),
    }));
    return {
      leaderEpoch,
      observers: observers.length,
      voters: members.sort((a, b) => a.id - b.id),
    };
  },
});

const mirrors = route({
  input: NO_INPUT,
  needs: () => [
    ["Describe", "cluster"],
    ["DescribeConfigs", "cluster"],
  ],
  run: async (_, { readings }) => ({ links: await readings.mirrors.get() }),
});

const backup = route({
  input: NO_INPUT,
  needs: () => [["DescribeConfigs", "cluster"]],
  run: async (_, { cluster, readings }) =>
    backupHealth(await readings.backups.get(), cluster.clock.now()),
});

const search = route({
  input: object({ search: text() }),
  async run(input, { readings, groupReadings }) {
    const wanted = input.search.trim().toLowerCase();
    const best = (names: readonly string[]): string[] =>
      names
        .filter((one) => one.toLowerCase().includes(wanted))
        .sort((a, b) => a.length - b.length)
        .slice(0, SUGGESTIONS);
    const [topics, listing] = await Promise.all([
      // The palette does not poll, so it would never find a topic that the cache lacks.
      readings.topics.latest(),
      groupReadings.groups.within(500),
    ]);
    return {
      topics: best(topics.map(({ name }) => name)),
      groups: best((listing?.groups ?? []).map(({ groupId }) => groupId)),
    };
  },
});

export const OVERVIEW_ROUTES = {
  "overview.summary": summary,
  "overview.findings": findings,
  "overview.history": history,
  "overview.quorum": quorum,
  "overview.backup": backup,
  "overview.mirrors": mirrors,
  "overview.search": search,
};
