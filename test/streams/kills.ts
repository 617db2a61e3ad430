// Three instances on three brokers. Each round kills or pauses one of each, under load. The
// committed results must equal those of the test driver, and of one instance on the backlog.

import { join } from "node:path";
import { parseArgs } from "node:util";
import { connect } from "@odradek/client";
import type { StreamsOptions } from "@odradek/streams";
import { SETTINGS } from "../exactly_once/settings.ts";
import { startCluster } from "../harness/cluster.ts";
import { RestartedProgram } from "../harness/restarted_program.ts";
import { softwareOf } from "../harness/software.ts";
import { Verdicts } from "../harness/verdicts.ts";
import { pause, untilClear } from "../harness/wait.ts";
import {
  ClickSource,
  differenceOf,
  isDrained,
  type PipelineShape,
  readResults,
} from "../simulation/streams/pipeline.ts";

const { values: flags } = parseArgs({
  options: {
    records: { type: "string", default: "200000" },
    rounds: { type: "string", default: "4" },
    of: { type: "string", default: "ours" },
    folder: { type: "string" },
  },
});
const [records, rounds] = [Number(flags.records), Number(flags.rounds)];
const SESSION_TIMEOUT_MS = 8000;
/** Longer than a session and a transaction, so that a paused instance returns as a zombie. */
const FAULT_MS = 12_000;
const WRITES_PER_ROUND = 50;
const WAIT_MS_MAX = 1_200_000;

const config = [
  ...SETTINGS,
  "offsets.topic.num.partitions=3",
  "transaction.state.log.num.partitions=3",
];
await using nodes = await startCluster({
  software: softwareOf(flags.of),
  config,
  ...(flags.folder && { folder: flags.folder }),
});
await using kafka = connect(nodes.addresses, { onWarning: () => undefined });
await using cleanup = new AsyncDisposableStack();
const producer = kafka.producer({ deliveryTimeoutMs: WAIT_MS_MAX });
const shape: PipelineShape = {
  stages: [{ kind: "as-of", shufflesSide: true }, { kind: "tumbling" }, { kind: "left" }],
  keyCount: Math.ceil(records / rounds / WRITES_PER_ROUND),
  isDirect: false,
  extractsTime: true,
};
// Kafka expires a producer id by its last record's timestamp, and then appends a retry twice.
const source = new ClickSource(1, shape, flags.of === "kafka" ? Date.now() : 1);
const programs: RestartedProgram[] = [];

function start(id: string, options: StreamsOptions): RestartedProgram {
  const json = JSON.stringify({ sessionTimeoutMs: SESSION_TIMEOUT_MS, standbys: 1, ...options });
  const args = [
    join(import.meta.dirname, "kills_program.ts"),
    nodes.addresses,
    id,
    json,
    JSON.stringify(shape),
  ];
  const command = [process.execPath, ...process.execArgv, ...args];
  const program = new RestartedProgram({ name: `instance ${programs.length + 1}`, command });
  programs.push(program);
  return cleanup.adopt(program, () => program.stop("SIGKILL"));
}

async function untilSettled(id: string, isEnd = true): Promise<void> {
  const obstacle = async (): Promise<string | undefined> => {
    await pause(500);
    const partitions = (await kafka.admin.listTopics()).flatMap((one) => one.partitions);
    if (partitions.some(({ inSyncReplicas }) => inSyncReplicas.length < 3)) return "a replica lags";
    return (await isDrained(kafka, id, isEnd))
      ? undefined
      : programs.map((one) => one.remarks).join("\n");
  };
  await untilClear(`the ${id} run catches up`, obstacle, WAIT_MS_MAX);
}

async function write(count: number): Promise<void> {
  for (let left = count, size = Math.ceil(count / WRITES_PER_ROUND); left > 0; left -= size) {
    await Promise.all([source.write(producer, Math.min(size, left)), pause(100)]);
  }
}

async function disturb(round: number): Promise<void> {
  const program = programs[round % 3] as RestartedProgram;
  const node = (round % 3) + 1;
  const [killsInstance, killsNode] = [round % 2 === 0, round % 4 < 2];
  await pause(1000 + Math.random() * 1000);
  const [first, second] = [killsInstance, killsNode].map((kills) => (kills ? "kill" : "pause"));
  console.log(`round ${round + 1}: ${first} ${program.name}, ${second} node ${node}`);
  if (killsInstance) program.kill();
  else program.signal("SIGSTOP");
  if (killsNode) await nodes.kill(node);
  else nodes.signal(node, "SIGSTOP");
  await pause(FAULT_MS);
  if (killsNode) await nodes.start(node);
  else nodes.signal(node, "SIGCONT");
  if (!killsInstance) await pause(FAULT_MS).then(() => program.signal("SIGCONT"));
}

await source.prepare(kafka, ["disturbed", "undisturbed"]);
start("disturbed", { stateDirectory: join(nodes.folder, "state-1"), cacheBytes: 1e6 });
start("disturbed", { stateDirectory: join(nodes.folder, "state-2"), instanceId: "static" });
start("disturbed", {});
for (let round = 0; round < rounds; round++) {
  await untilSettled("disturbed", false);
  await Promise.all([write(Math.ceil(records / rounds)), disturb(round)]);
}
await source.finish(producer);
await untilSettled("disturbed");
await Promise.all(programs.map((program) => program.stop()));
start("undisturbed", {});
await untilSettled("undisturbed");

const verdicts = new Verdicts();
verdicts.none("the inputs have each record once", await source.inputProblems(kafka));
const expected = await source.expected();
for (const id of ["disturbed", "undisturbed"]) {
  const difference = differenceOf(await readResults(kafka, id), expected);
  const seen =
    difference ?? `${expected.length} results of ${records} clicks on ${nodes.origin.name}`;
  verdicts.add(`the ${id} results equal those of the test driver`, difference === undefined, seen);
}
verdicts.none("no process fails", [
  ...programs.flatMap((one) => one.failures),
  ...nodes.unexpectedExits,
]);
process.exitCode = verdicts.end();
