// Checks the metrics that Java, librdkafka and franz-go push with promtool, and measures the memory
// that a client with ever new names adds to a node.

import { spawn } from "node:child_process";
import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { randomUuid, systemRandom } from "@odradek/base";
import { connect } from "@odradek/client";
import { readClientMetrics } from "@odradek/operations/traffic/client_metrics";
import { GetTelemetrySubscriptions } from "@odradek/protocol/messages/get_telemetry_subscriptions";
import { PushTelemetry } from "@odradek/protocol/messages/push_telemetry";
import { encodeMetrics } from "../../harness/client_metrics.ts";
import { startCluster } from "../../harness/cluster.ts";
import { unusable, wholeNumber } from "../../harness/command_line.ts";
import { textOf } from "../../harness/commands.ts";
import { anonymousBytes } from "../../harness/costs.ts";
import { javaLogging, kafkaClasses, quickJava } from "../../harness/java/kafka.ts";
import { freePort } from "../../harness/ports.ts";
import { installVenv, pythonIn } from "../../harness/python/venv.ts";
import { runCommand } from "../../harness/run_command.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { Verdicts } from "../../harness/verdicts.ts";
import { pause, until } from "../../harness/wait.ts";
import { CONFLUENT_KAFKA, FRANZ_GO } from "../other_clients.ts";

const ADDED_MB_MAX = 20;
const INTERVAL_MS = 200;

/** Each installs a client, and returns the commands that produce and consume until killed. */
const CLIENTS: Readonly<Record<string, (folder: string, address: string) => Promise<string[][]>>> =
  {
    async java(_, address) {
      const classes = await kafkaClasses();
      const java = ["java", ...quickJava(classes), ...javaLogging("warn"), "-cp", classes];
      const common = `--bootstrap-server ${address} --topic t --command-property client.id=java`;
      return [
        "ProducerPerformance --num-records 100000 --throughput 20 --record-size 10",
        "consumer.ConsoleConsumer --group java",
      ].map((tool) => [...java, ...`org.apache.kafka.tools.${tool} ${common}`.split(" ")]);
    },
    async librdkafka(folder, address) {
      await installVenv(folder, [CONFLUENT_KAFKA]);
      return [[pythonIn(folder), join(import.meta.dirname, "pushing.py"), address]];
    },
    async "franz-go"(cwd, address) {
      await copyFile(join(import.meta.dirname, "pushing.go"), join(cwd, "pushing.go"));
      for (const args of ["mod init client", `get ${FRANZ_GO}`, "build pushing.go"]) {
        await runCommand("go", args.split(" "), { cwd, env: { GOFLAGS: "-mod=mod" } });
      }
      return [[join(cwd, "pushing"), address]];
    },
  };

const { values, positionals } = parseArgs({
  options: { pushes: { type: "string", default: "300" } },
  allowPositionals: true,
});
const pushes = wholeNumber("--pushes", values.pushes, 1);
const verdicts = new Verdicts();
for (const name of positionals.length > 0 ? positionals : [...Object.keys(CLIENTS), "names"]) {
  if (name !== "names") await checkClient(name);
  else for (const hasNewIds of [false, true]) await checkMemory(hasNewIds);
}
process.exitCode = verdicts.end();

async function subscribedNode() {
  const http = `127.0.0.1:${await freePort()}`;
  const nodes = await startCluster({ nodes: 1, config: [`odradek.metrics.listener=${http}`] });
  const flags = `--alter --name all --metrics * --interval ${INTERVAL_MS}`.split(" ");
  await textOf("client-metrics", "--bootstrap-server", nodes.addresses, ...flags);
  const scrape = async () => await (await fetch(`http://${http}/client_metrics`)).text();
  return Object.assign(nodes, { scrape });
}

async function checkClient(name: string): Promise<void> {
  const install = CLIENTS[name];
  if (!install) throw unusable(`Invalid part "${name}": expected ${Object.keys(CLIENTS)} or names`);
  await using nodes = await subscribedNode();
  await using cluster = connect(nodes.addresses);
  await ensureTopics(cluster.admin, [{ name: "t" }]);
  using children = new DisposableStack();
  for (const [command = "", ...args] of await install(nodes.folder, nodes.addresses)) {
    const child = spawn(command, args, { stdio: ["ignore", "ignore", "inherit"] });
    children.defer(() => void child.kill("SIGKILL"));
  }
  const input = await until(`producer and consumer metrics of ${name}`, async () => {
    const text = await nodes.scrape();
    return (
      /producer\.\S*latency/.test(text) &&
      /consumer\.\S*(fetch|request)\.latency/.test(text) &&
      text
    );
  });
  await runCommand("promtool", ["check", "metrics"], { input });
  const { instances } = await readClientMetrics(cluster);
  const seen = instances.map((one) => `${one.software} with ${one.seriesCount} series`);
  const isComplete = instances.every(({ droppedCount }) => droppedCount === 0);
  const what = `${name} passes promtool, and no series is dropped`;
  verdicts.add(what, isComplete, `${seen.join(", ")}; ${input.length} bytes`);
}

/** Each push has 5,000 new names in almost 1 MB. Every 25th is followed by a scrape. */
async function checkMemory(hasNewIds: boolean): Promise<void> {
  await using nodes = await subscribedNode();
  await using cluster = connect(nodes.addresses);
  const link = await cluster.link("any");
  const firstId = randomUuid(systemRandom);
  const before = anonymousBytes(nodes.pidOf(1));
  let [peak, accepted] = [before, 0];
  for (let i = 0; i < pushes; i++) {
    const clientInstanceId = hasNewIds ? randomUuid(systemRandom) : firstId;
    const { subscriptionId } = await link.ask(GetTelemetrySubscriptions, { clientInstanceId });
    const metrics = encodeMetrics(
      Array.from({ length: 5000 }, (_, value) => ({
        name: `${i}.${value}`.padEnd(180, "x"),
        value,
      })),
    );
    const push = { clientInstanceId, subscriptionId, terminating: false, compressionType: 0 };
    if ((await link.ask(PushTelemetry, { ...push, metrics })).errorCode === 0) accepted++;
    if (i % 25 === 0) await nodes.scrape();
    peak = Math.max(peak, anonymousBytes(nodes.pidOf(1)));
    await pause(INTERVAL_MS / 2);
  }
  const what = hasNewIds ? "new names and instance ids" : "new names";
  const input = await nodes.scrape();
  await runCommand("promtool", ["check", "metrics"], { input });
  const isStored = accepted >= pushes / 10 && input.length > 0;
  verdicts.add(
    `${what} are accepted`,
    isStored,
    `${accepted} of ${pushes} pushes, ${input.length} bytes stored`,
  );
  const addedMb = (peak - before) / 1e6;
  const seen = `${addedMb.toFixed(1)} MB at the peak`;
  verdicts.target(`${what} add at most ${ADDED_MB_MAX} MB`, addedMb <= ADDED_MB_MAX, seen);
}
