// The time from nothing to the first acknowledged record in a new topic, for the built
// `odradek throwaway` and for Kafka in turn.

import { join } from "node:path";
import { parseArgs } from "node:util";
import { connect } from "@odradek/client";
import { build } from "../../scripts/packaging/build.ts";
import { formatCluster } from "../harness/cluster.ts";
import { wholeNumber } from "../harness/command_line.ts";
import { root } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { startCommand } from "../harness/processes.ts";
import { kafkaWith } from "../harness/software.ts";
import { median } from "../harness/statistics.ts";
import { Verdicts } from "../harness/verdicts.ts";
import { KAFKA_JVM } from "../measure/bench/subjects.ts";

const LAUNCHER = "dist/package/node_modules/@odradek/cli/launcher/odradek.mjs";
const TOPIC = "orders";
const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    "no-build": { type: "boolean" },
    "without-peers": { type: "boolean" },
  },
});

/** Returns the time of the acknowledgement. */
async function produce(address: string): Promise<number> {
  await using kafka = connect(address);
  await kafka.admin.createTopics([{ name: TOPIC }]);
  await using producer = kafka.producer();
  await producer.send({ topic: TOPIC, value: "tea" });
  return performance.now();
}

async function timeThrowaway(): Promise<number> {
  const port = await freePort();
  const command = [process.execPath, join(root, LAUNCHER), "throwaway", "--port", `${port}`];
  const startMs = performance.now();
  const broker = await startCommand(command, { port, readyLine: /bootstrapServers/ });
  return (await produce(broker.address).finally(broker.stop)) - startMs;
}

/** Includes `kafka-storage format`, without which Kafka does not start. */
async function timeKafka(): Promise<number> {
  const software = kafkaWith({ jvm: KAFKA_JVM.split(" ") });
  const startMs = performance.now();
  await using nodes = await formatCluster({ nodes: 1, software });
  await nodes.startAll();
  return (await produce(nodes.addresses)) - startMs;
}

if (!values["no-build"]) await build({ isChecked: true });
const timers = values["without-peers"] ? [timeThrowaway] : [timeThrowaway, timeKafka];
const results = timers.map((): number[] => []);
// The first round fills the page cache and the code cache.
for (let round = 0; round <= wholeNumber("rounds", values.rounds, 1); round++) {
  for (const [i, time] of timers.entries()) results[i]?.push(Math.round(await time()));
  console.log(`round ${round}: ${results.map((all) => all[round]).join(" and ")} ms`);
}
const [ours = NaN, kafka] = results.map((all) => median(all.slice(1)));
if (kafka !== undefined) {
  const verdicts = new Verdicts();
  const seen = `${ours} / ${kafka} = ${(ours / kafka).toFixed(3)}`;
  verdicts.target("ms to the first record, against Kafka (target: 0.1)", ours <= kafka / 10, seen);
  process.exitCode = verdicts.end();
}
