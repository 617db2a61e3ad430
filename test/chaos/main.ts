// run [--seed N] [--minutes N] [--faults N] [--reactors N] [--history FILE] [--transactions]: three
// nodes in three racks, replicas of everything on all, and a plan of faults. While they last,
// clients write and read, and with --transactions move money between accounts as well. In the end
// the history of what they were told must be sound, no money lost or made, and all replicas the
// same, byte for byte.

import { parseArgs } from "node:util";
import { seededRandom } from "@odradek/base";
import { Admin, Consumer } from "@odradek/client";
import { NODES } from "../harness/cluster.ts";
import { quantile } from "../harness/statistics.ts";
import { pause } from "../harness/wait.ts";
import { HistoryRecorder } from "../history/recorder.ts";
import { differencesOf } from "../harness/log_files.ts";
import { problemsOf, readAll } from "../history/read_back.ts";
import { TEST_REACTORS } from "../harness/processes.ts";
import { Faults, startNodes } from "./faults.ts";
import { againInOwnNetwork, isInOwnNetwork, OwnHosts } from "../harness/faults/hosts.ts";
import { ensureTopics } from "../harness/topics.ts";
import { type PlannedFault, planOf } from "./plan.ts";
import { untilInSync, untilRead } from "./settled.ts";
import { Timeline } from "./timeline.ts";
import { Bank } from "./bank.ts";
import { patiently } from "./connection.ts";
import { type Target, Workload } from "./workload.ts";

interface Options {
  readonly seed: number;
  readonly minutes: number;
  readonly faults: number;
  readonly reactors: number;
  readonly history: string | undefined;
  readonly hasTransactions: boolean;
}

const TARGET = { topic: "chaos", partitions: 6, group: "chaos-group" } as const;
const LOAD = { producers: 2, members: 3, recordsPerSecond: 100 } as const;
const ACCOUNTS = { topic: "accounts", partitions: 6 } as const;
const MOVERS = 4;
const WARM_UP_MS = 5000;
/** After the last fault has healed. */
const IN_SYNC_MS_MAX = 60_000;
const PROBLEMS_SHOWN = 30;

async function chaos(options: Options): Promise<number> {
  await using links = await OwnHosts.make(NODES.length);
  const selector = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
  await using nodes = await startNodes(links, [
    `odradek.reactors=${options.reactors}`,
    `replica.selector.class=${selector}`,
  ]);
  const { addresses } = nodes;
  await using history = new HistoryRecorder(options.history ?? `${nodes.folder}/history.jsonl`);
  const timeline = new Timeline();
  // Clients are expected to warn during a fault. The summary counts the warnings by code.
  process.removeAllListeners("warning").on("warning", (warning: Error & { code?: string }) => {
    timeline.failed("warning", new Error(warning.code ?? warning.message));
  });
  await using cluster = patiently(addresses);
  const admin = new Admin(cluster);
  await createTopic(admin, TARGET);
  const workload = new Workload({ ...TARGET, ...LOAD, addresses, history, timeline });
  workload.start();
  if (options.hasTransactions) await createTopic(admin, ACCOUNTS);
  const bank = options.hasTransactions
    ? new Bank(MOVERS, { ...ACCOUNTS, addresses, history, timeline })
    : undefined;
  bank?.start();
  await pause(WARM_UP_MS);
  const { seed, faults: count, minutes } = options;
  const plan = planOf(seededRandom(seed), { nodes: NODES, count, durationMs: minutes * 60_000 });
  const gapsMs = await suffer(new Faults(nodes, links), plan, timeline);
  const healedAt = Date.now();
  const late = await untilInSync(admin, {
    topic: TARGET.topic,
    replicas: NODES.length,
    msMax: IN_SYNC_MS_MAX,
  });
  const tookS = ((Date.now() - healedAt) / 1000).toFixed(1);
  console.log(`${late[0] ?? "all in sync"} ${tookS} s after the last fault had healed`);
  const missing = (await bank?.close()) ?? [];
  await workload.stopWriting();
  await untilRead(admin, workload, TARGET);
  await workload.stopReading();
  await readAll({ consumer: new Consumer(cluster), admin, history }, TARGET);
  const folders = NODES.map((id) => nodes.folderOf(id));
  const differences = await differencesOf(folders, TARGET);
  const problems = [...await problemsOf(history), ...differences, ...late, ...missing];
  tell(timeline, gapsMs, problems);
  console.log(
    `seed ${seed}: ${plan.length} faults, ${timeline.acknowledgedCount} acknowledged, ` +
      `${problems.length} problems`,
  );
  return problems.length === 0 ? 0 : 1;
}

async function createTopic(
  admin: Admin,
  { topic: name, partitions }: Pick<Target, "topic" | "partitions">,
): Promise<void> {
  const configs = { "min.insync.replicas": "2", "segment.bytes": "4194304" };
  const topic = { name, partitions, replicationFactor: NODES.length, configs };
  await ensureTopics(admin, [topic]);
}

/**
 * Resolves when all have healed, with the longest silence of each in ms. A fault waits until what
 * befell its nodes before has healed. When one fails, no more begin.
 */
async function suffer(
  faults: Faults,
  plan: readonly PlannedFault[],
  timeline: Timeline,
): Promise<number[]> {
  const began = Date.now();
  const gapsMs: number[] = [];
  const failures: unknown[] = [];
  const befall = async (fault: PlannedFault, number: number): Promise<void> => {
    if (failures.length > 0) return;
    const from = Date.now();
    await faults.begin(fault);
    await pause(fault.durationMs);
    await faults.heal(fault);
    const gapMs = timeline.longestGapMs(from, Date.now());
    const at = `${((from - began) / 1000).toFixed(1)} s`.padStart(8);
    const name = nameOf(fault).padEnd(48);
    console.log(`${`${number}`.padStart(3)}${at}  ${name} ${gapMs} ms of silence`);
    gapsMs.push(gapMs);
  };
  const healed = new Map<number, Promise<unknown>>();
  for (const [i, fault] of plan.entries()) {
    const before = Promise.all(fault.nodes.map((id) => healed.get(id)));
    const done = pause(began + fault.atMs - Date.now())
      .then(() => before)
      .then(() => befall(fault, i + 1))
      .catch((error: unknown) => {
        console.log(`Cannot go on after fault ${i + 1}, ${nameOf(fault)}:`, error);
        failures.push(error);
      });
    for (const id of fault.nodes) healed.set(id, done);
  }
  await Promise.all(healed.values());
  if (failures.length > 0) throw failures[0];
  return gapsMs;
}

function nameOf({ kind, nodes, from, durationMs }: PlannedFault): string {
  const ends = from.map((id) => id || "clients").join(", ");
  const links = from.length === 0 ? "" : ` and ${ends}`;
  return `${kind}: node ${nodes.join(", ")}${links}, ${(durationMs / 1000).toFixed(1)} s`;
}

function tell(timeline: Timeline, gapsMs: readonly number[], problems: readonly string[]): void {
  console.log(
    `silence by fault: median ${quantile(gapsMs, 0.5)} ms, longest ${Math.max(...gapsMs)} ms; ` +
      `records waited: p50 ${timeline.waitMs(0.5)} ms, p99 ${timeline.waitMs(0.99)} ms`,
  );
  for (const [error, count] of timeline.errors) console.log(`met ${count} times: ${error}`);
  for (const problem of problems.slice(0, PROBLEMS_SHOWN)) console.log(problem);
}

function optionsFrom(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: "string", default: "1" },
      minutes: { type: "string", default: "15" },
      faults: { type: "string", default: "50" },
      reactors: { type: "string", default: TEST_REACTORS },
      history: { type: "string" },
      transactions: { type: "boolean", default: false },
    },
  });
  const { seed, minutes, faults, reactors, history } = values;
  return {
    seed: Number(seed),
    minutes: Number(minutes),
    faults: Number(faults),
    reactors: Number(reactors),
    history,
    hasTransactions: values.transactions,
  };
}

if (import.meta.main) {
  const options = optionsFrom(process.argv.slice(2));
  process.exit(await (isInOwnNetwork() ? chaos(options) : againInOwnNetwork()));
}
