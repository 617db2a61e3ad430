// Measures a link beside MirrorMaker 2. The method and the results are in ../README.md.

import { parseArgs } from "node:util";
import { connect } from "@odradek/client";
import { startCluster } from "../../harness/cluster.ts";
import { wholeNumber } from "../../harness/command_line.ts";
import { cpuMs, nearlyAnonymousBytes, ofAll } from "../../harness/costs.ts";
import { CONTROLLER_OFFSET, freePorts, LOOPBACK } from "../../harness/ports.ts";
import { runCommand } from "../../harness/run_command.ts";
import { ODRADEK } from "../../harness/software.ts";
import { median } from "../../harness/statistics.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { forPrecision, Verdicts } from "../../harness/verdicts.ts";
import { eventually, pause } from "../../harness/wait.ts";
import { MB, progress } from "../../tiered/progress.ts";
import { startDelayProxy } from "./delay_proxy.ts";
import {
  type MirrorDestination,
  PRODUCTION_KAFKA,
  startLink,
  startMirrorMaker,
} from "./destinations.ts";
import { BatchFeed, countRecords, PARTITIONS, TOPIC } from "./feed.ts";

interface CatchUpResult {
  readonly mbPerSecond: number;
  readonly cpuMsPerGb: number;
  readonly peakMb: number;
}

const { values: flags } = parseArgs({
  options: {
    mb: { type: "string", default: "1024" },
    rounds: { type: "string", default: "3" },
    "without-peers": { type: "boolean", default: false },
  },
});
const [mb, rounds] = [wholeNumber("--mb", flags.mb, 1), wholeNumber("--rounds", flags.rounds, 1)];
const hasPeers = !flags["without-peers"];
const ROUND_TRIP_MS = 80;
const [LIVE_MB_PER_SECOND, LIVE_SECONDS] = [10, forPrecision(15)];
const [POLL_MS, TIMEOUT_MS] = [50, 600_000];
const [NEAR, FAR, MM2] = ["link", `link at ${ROUND_TRIP_MS} ms`, "MirrorMaker 2"];

await using cleanup = new AsyncDisposableStack();
const port = await freePorts(3);
const at = (offset: number): string => `${LOOPBACK}:${port + offset}`;
const config = [
  `listeners=PLAINTEXT://${at(0)},FAR://${at(1)},CONTROLLER://${at(CONTROLLER_OFFSET)}`,
  `advertised.listeners=PLAINTEXT://${at(0)},FAR://${at(2)}`,
  "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,FAR:PLAINTEXT,CONTROLLER:PLAINTEXT",
  "socket.send.buffer.bytes=-1",
];
cleanup.use(
  await startCluster({ nodes: 1, port, config, software: hasPeers ? PRODUCTION_KAFKA : ODRADEK }),
);
cleanup.use(await startDelayProxy(port + 2, port + 1, ROUND_TRIP_MS));
const source = cleanup.use(connect(at(0)));
await ensureTopics(source.admin, [{ name: TOPIC, partitions: PARTITIONS.length }]);
await eventually(() => countRecords(source));
const [feed, verdicts] = [new BatchFeed(source), new Verdicts()];
/** The first result of each destination is its warm-up. */
const results = new Map<string, CatchUpResult[]>();

/** The time begins at the last poll before the first new record. */
async function catchUp(destination: MirrorDestination, backlogMb: number): Promise<CatchUpResult> {
  const { cluster, pids } = destination;
  const [before, startCpuMs] = [await countRecords(cluster), ofAll(pids, cpuMs)];
  let [startMs, peakMb] = [performance.now(), 0];
  const deadline = AbortSignal.timeout(TIMEOUT_MS);
  await destination.set("resume");
  for (let count = before; count < feed.records; count = await countRecords(cluster)) {
    deadline.throwIfAborted();
    if (count === before) startMs = performance.now();
    peakMb = Math.max(peakMb, ofAll(pids, nearlyAnonymousBytes) / MB);
    await pause(POLL_MS);
  }
  const mbPerSecond = (1000 * backlogMb) / (performance.now() - startMs);
  const cpuMsPerGb = (1024 * (ofAll(pids, cpuMs) - startCpuMs)) / backlogMb;
  await destination.set("pause");
  return { mbPerSecond, cpuMsPerGb, peakMb };
}

/** Returns the CPU time per GB of each destination, while all follow the same producer. */
async function follow(all: readonly MirrorDestination[]): Promise<number[]> {
  const liveMb = LIVE_MB_PER_SECOND * LIVE_SECONDS;
  const write = () => feed.write(liveMb * MB, 1000 * LIVE_SECONDS);
  for (const one of all) await one.set("resume");
  await write();
  const before = all.map(({ pids }) => ofAll(pids, cpuMs));
  await write();
  for (const one of all) await catchUp(one, liveMb);
  return all.map(({ pids }, i) => (1024 * (ofAll(pids, cpuMs) - (before[i] ?? NaN))) / liveMb);
}

function judge(
  what: string,
  [own = NaN, base = NaN]: readonly (number | undefined)[],
  { min = 0, max = Infinity },
): void {
  const ratio = own / base;
  const seen = `${own.toFixed(0)} / ${base.toFixed(0)} = ${ratio.toFixed(2)}`;
  verdicts.target(`${what} (target: ${min || max})`, ratio >= min && ratio <= max, seen);
}

function medians(key: keyof CatchUpResult, ...names: string[]): number[] {
  return names.map((name) => median((results.get(name) ?? []).slice(1).map((one) => one[key])));
}

{
  await using running = new AsyncDisposableStack();
  const [near, far] = [await startLink(at(0), running), await startLink(at(2), running)];
  const mirrorMaker = hasPeers ? await startMirrorMaker(at(0), running) : undefined;
  const all = Object.entries({
    [NEAR]: near,
    [FAR]: far,
    ...(mirrorMaker && { [MM2]: mirrorMaker }),
  });
  for (const [, one] of all) await one.set("pause");
  for (let round = 0; round <= rounds; round++) {
    await feed.write(mb * MB);
    for (const [name, one] of round % 2 === 0 ? all : all.toReversed()) {
      await runCommand("sync", []);
      const result = await catchUp(one, mb);
      results.set(name, [...(results.get(name) ?? []), result]);
      const values = Object.entries(result).map(([key, value]) => `${key} ${Math.round(value)}`);
      progress(`round ${round}, ${name}: ${values.join(", ")}`);
    }
  }
  judge(`MB/s of a ${FAR}, against none`, medians("mbPerSecond", FAR, NEAR), { min: 0.5 });
  if (mirrorMaker !== undefined) {
    judge(`MB/s, against ${MM2}`, medians("mbPerSecond", NEAR, MM2), { min: 2 });
    judge("CPU ms per GB of backlog", medians("cpuMsPerGb", NEAR, MM2), { max: 0.25 });
    judge(`CPU ms per GB at ${LIVE_MB_PER_SECOND} MB/s`, await follow([near, mirrorMaker]), {
      max: 0.25,
    });
  }
}
const { peakMb } = await catchUp(await startLink(at(0), cleanup), (rounds + 1) * mb);
judge(
  `peak MB of a new node with ${rounds + 1} times the lag`,
  [peakMb, results.get(NEAR)?.[0]?.peakMb],
  { max: 1.25 },
);
process.exitCode = verdicts.end();
