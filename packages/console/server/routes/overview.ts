// The routes of the overview. Each panel has its own, so a missing permission or a slow broker
// affects only that panel.

import { HttpError } from "@odradek/http";
import { backupHealth } from "@odradek/operations/backup/health";
import { unresponsiveIds } from "@odradek/operations/snapshot/unknown";
import { sumOfRates } from "@odradek/operations/traffic/rates";
import { TIERING_SUBJECT, tieringFindings } from "@odradek/operations/diagnosis/tiered_storage";
import { integer, object, text } from "../input.ts";
import { INSPECT_CLUSTER, route } from "../route.ts";

const NO_INPUT = object({});
const RANKED = 5;
const SUGGESTIONS = 8;

const summary = route({
  input: NO_INPUT,
  async run(_, { readings }) {
    const [{ nodes }, topics, traffic, lags, unknown] = await Promise.all([
      readings.nodes.get(),
      readings.topics.get(),
      readings.traffic.within(0),
      readings.lags.within(0),
      readings.unknownOfGroups(),
    ]);
    const silent = unresponsiveIds(unknown);
    const partitions = topics.flatMap((topic) => topic.partitions);
    const own = new Set(topics.filter((one) => !one.isInternal).map(({ name }) => name));
    const busy = traffic?.partitions.filter(({ topic }) => own.has(topic));
    const byTopic = Map.groupBy(busy ?? [], ({ topic }) => topic);
    return {
      unknown,
      brokers: nodes.length,
      liveBrokers: nodes.filter(({ id, isFenced }) => !isFenced && !silent.includes(id)).length,
      topics: own.size,
      partitions: partitions.length,
      offline: partitions.filter(({ leader }) => leader === undefined).length,
      underReplicated: partitions.filter((one) => one.inSyncReplicas.length < one.replicas.length)
        .length,
      groups: lags?.size ?? null,
      incompleteGroups: [...(lags?.values() ?? [])].filter(({ isComplete }) => !isComplete).length,
      rates: busy === undefined ? null : sumOfRates(busy),
      busiestTopics: Array.from(byTopic, ([topic, some]) => ({ topic, ...sumOfRates(some) }))
        .filter(({ recordsInRate }) => recordsInRate)
        .sort((a, b) => (b.bytesInRate ?? 0) - (a.bytesInRate ?? 0))
        .slice(0, RANKED),
      laggingGroups: [...(lags?.values() ?? [])]
        .filter(({ lag }) => lag)
        .sort((a, b) => (b.lagSeconds ?? 0) - (a.lagSeconds ?? 0))
        .slice(0, RANKED)
        .map(({ groupId, lag, lagSeconds, trend }) => ({ groupId, lag, lagSeconds, trend })),
    };
  },
});

const FINDINGS_MAX = 50;

const findings = route({
  input: NO_INPUT,
  needs: () => INSPECT_CLUSTER,
  async run(_, { readings }) {
    // The checks leave out what they may not read, which would look like a healthy cluster.
    await Promise.all([readings.history.get(), readings.unknown()]);
    const [availability, diagnosis, sizes] = await Promise.all([
      readings.availability(),
      readings.diagnosis.within(0),
      readings.sizes.within(100),
    ]);
    // The sizes are more recent than the diagnosis.
    const tiering = tieringFindings([...(sizes?.tiered.values() ?? [])]);
    const others = diagnosis?.filter(({ subject }) => !sizes || subject !== TIERING_SUBJECT) ?? [];
    const all = [...availability, ...tiering, ...others]
      .map(({ files: _files, ...finding }) => finding)
      .sort((a, b) => Number(b.severity === "error") - Number(a.severity === "error"));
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
  async run(input, { readings }) {
    const wanted = input.search.trim().toLowerCase();
    const best = (names: readonly string[]): string[] =>
      names
        .filter((one) => one.toLowerCase().includes(wanted))
        .sort((a, b) => a.length - b.length)
        .slice(0, SUGGESTIONS);
    const [topics, listing] = await Promise.all([
      readings.topics.get(),
      readings.groups.within(500),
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
