// Measures what many groups cost whose members only show that they are alive and commit: the node's
// CPU time, its memory, and how fast it answers. Fails if the node takes a living member for
// a dead one. Several nodes with different numbers of reactors are measured at the same time, so
// that whatever disturbs one disturbs all.

import { parseArgs } from "node:util";
import { errorName } from "@odradek/protocol/errors";
import { anonymousBytes, cpuMs } from "../harness/costs.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { type NodeProcess, startProcess, TEST_REACTORS } from "../harness/processes.ts";
import { pause } from "../harness/wait.ts";
import { forPrecision, passesTarget, reportRows } from "../harness/verdicts.ts";
import { countText, numberText } from "./bench/table.ts";
import { formGroups, type Member } from "./group_members.ts";

/** `heartbeat.interval.ms` and `auto.commit.interval.ms` of Kafka's consumers. */
const HEARTBEAT_MS = 3000;
const COMMIT_MS = 5000;
/** Time before the measurement, in which connections move to the reactors of their groups. */
const SETTLE_MS = forPrecision(40_000);

interface Options {
  readonly groups: number;
  readonly members: number;
  readonly seconds: number;
  readonly doCommit: boolean;
}

/** What the members of one node have seen. They ask all the time, and are counted for a while. */
interface Watched {
  tally: Tally | undefined;
  isOver: boolean;
}

interface Tally {
  /** Time from request to answer, in ms. */
  readonly latencies: number[];
  /** Number of refused requests by error. */
  readonly refusals: Map<string, number>;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      groups: { type: "string", default: "1000" },
      members: { type: "string", default: "5" },
      seconds: { type: "string", default: "300" },
      reactors: { type: "string", default: TEST_REACTORS },
      "no-commits": { type: "boolean", default: false },
      "p99-ms-max": { type: "string", default: "20" },
    },
  });
  const options: Options = {
    groups: Number(values.groups),
    members: Number(values.members),
    seconds: Number(values.seconds),
    doCommit: !values["no-commits"],
  };
  const measured: Measured[] = [];
  try {
    for (const reactors of values.reactors.split(",")) measured.push(await startNode(reactors));
    const costs = await measureAll(measured, options);
    const [first = 0, ...others] = costs.map(({ cpuMs }) => cpuMs);
    for (const [i, cost] of others.entries()) {
      const names = `${measured[i + 1]?.reactors} reactors ÷ ${measured[0]?.reactors}`;
      console.log(`${names}: ${(cost / first).toFixed(2)} times the CPU time`);
    }
    const areWell = costs.map(({ tally }) => isWell(tally, Number(values["p99-ms-max"])));
    console.log(areWell.every(Boolean) ? "no member was taken for dead" : "not well");
    return areWell.every(Boolean) ? 0 : 1;
  } finally {
    for (const { end } of measured) await end();
  }
}

interface Measured {
  readonly reactors: string;
  readonly node: NodeProcess;
  readonly end: () => Promise<void>;
}

async function startNode(reactors: string): Promise<Measured> {
  const dataDir = await temporaryFolder("heartbeats");
  const overrides = [
    `odradek.reactors=${reactors}`,
    "group.initial.rebalance.delay.ms=500",
    "max.connections=20000",
  ];
  const node = await startProcess({ port: await freePort(), dataDir, overrides });
  const end = async (): Promise<void> => {
    await node.stop();
    await removeFolder(dataDir);
  };
  return { reactors, node, end };
}

interface Cost {
  readonly cpuMs: number;
  readonly tally: Tally;
}

async function measureAll(measured: readonly Measured[], options: Options): Promise<Cost[]> {
  const { groups, members, doCommit } = options;
  const running: Promise<void>[] = [];
  const all: Member[] = [];
  const watched = measured.map((): Watched => ({ tally: undefined, isOver: false }));
  for (const [
    i,
    {
      node: { address },
    },
  ] of measured.entries()) {
    const seen = watched[i] as Watched;
    const formed = (group: readonly Member[]): void => {
      for (const member of group) {
        running.push(repeat(HEARTBEAT_MS, seen, () => member.heartbeat()));
        if (doCommit) running.push(repeat(COMMIT_MS, seen, () => member.commit()));
      }
    };
    all.push(...(await formGroups({ address, groups, members, formed })));
  }
  console.log(`${groups * members} members in ${groups} groups`);
  await pause(SETTLE_MS);
  const costs = await count(measured, watched, options);
  for (const seen of watched) seen.isOver = true;
  await Promise.all(running);
  for (const member of all) member.close();
  return costs;
}

/** Asks again and again, first after a random part of the interval. */
async function repeat(ms: number, seen: Watched, ask: () => Promise<number>): Promise<void> {
  await pause(Math.random() * ms);
  while (!seen.isOver) {
    const sentMs = performance.now();
    const errorCode = await ask();
    const { tally } = seen;
    tally?.latencies.push(performance.now() - sentMs);
    if (errorCode !== 0 && tally !== undefined) {
      const name = errorName(errorCode);
      tally.refusals.set(name, (tally.refusals.get(name) ?? 0) + 1);
    }
    await pause(Math.max(0, ms - (performance.now() - sentMs)));
  }
}

async function count(
  measured: readonly Measured[],
  watched: readonly Watched[],
  { groups, members, seconds, doCommit }: Options,
): Promise<Cost[]> {
  const before = measured.map(({ node: { pid } }) => cpuMs(pid));
  for (const seen of watched) seen.tally = { latencies: [], refusals: new Map() };
  const startMs = performance.now();
  await pause(seconds * 1000);
  const wallMs = performance.now() - startMs;
  return measured.map(({ reactors, node: { pid } }, i) => {
    const seen = watched[i] as Watched;
    const tally = seen.tally as Tally;
    seen.tally = undefined;
    const cost = { cpuMs: cpuMs(pid) - (before[i] as number), tally };
    show(`${reactors} reactor${reactors === "1" ? "" : "s"}`, cost, wallMs);
    const memory = `${(anonymousBytes(pid) / 1e6).toFixed(0)} MB`;
    console.log(`  ${memory} private`);
    const scenario =
      `${countText(groups)} classic groups of ${members} members ` +
      `${doCommit ? "commit, and " : ""}send a heartbeat every ${HEARTBEAT_MS / 1000} s`;
    const [p50, p99] = [0.5, 0.99].map((part) => numberText(at(tally.latencies, part)));
    const share = numberText((100 * cost.cpuMs) / wallMs);
    const result = `${share} % of a core and ${memory}; p50 ${p50} ms, p99 ${p99} ms`;
    reportRows({ table: "scale", rows: [{ scenario, result }] });
    return cost;
  });
}

function show(name: string, { cpuMs, tally: { latencies, refusals } }: Cost, wallMs: number): void {
  const perSecond = latencies.length / (wallMs / 1000);
  console.log(
    `${name}: ${perSecond.toFixed(0)} requests/s for ${(wallMs / 1000).toFixed(0)} s, ` +
      `${((100 * cpuMs) / wallMs).toFixed(1)} % of a processor, ` +
      `${((1000 * cpuMs) / latencies.length).toFixed(1)} µs each`,
  );
  const parts = [
    ["p50", 0.5],
    ["p99", 0.99],
    ["p99.9", 0.999],
    ["longest", 1],
  ] as const;
  const shown = parts.map(([label, part]) => `${label} ${at(latencies, part).toFixed(1)} ms`);
  console.log(`  ${shown.join(", ")}`);
  for (const [error, times] of refusals) console.log(`  ${error}: ${times}`);
}

function isWell({ latencies, refusals }: Tally, p99MsMax: number): boolean {
  return refusals.size === 0 && passesTarget("p99", at(latencies, 0.99) <= p99MsMax);
}

function at(latencies: readonly number[], part: number): number {
  const sorted = latencies.toSorted((a, b) => a - b);
  return sorted[Math.floor((sorted.length - 1) * part)] ?? 0;
}

process.exit(await main());
