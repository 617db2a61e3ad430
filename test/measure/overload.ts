// Floods one node with Produce requests at a rising load, up to ten times the load that saturates
// it. Its throughput must not collapse, and its memory must return afterwards.
//
// The load is the number of connections, each with as many requests in flight as Java's producer.

import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { connect } from "@odradek/client";
import { startCluster } from "../harness/cluster.ts";
import { wholeNumber } from "../harness/command_line.ts";
import { LOOPBACK } from "../harness/ports.ts";
import { ensureTopics } from "../harness/topics.ts";
import { Verdicts } from "../harness/verdicts.ts";
import { pause, until } from "../harness/wait.ts";
import { type LoadAddress, RawConnection } from "./bench/raw_connection.ts";
import { ANSWERS, batchOf, produceRequest } from "./bench/requests.ts";

interface Step {
  readonly connections: number;
  readonly bytesPerSecond: number;
  readonly memoryMib: number;
  readonly failures: readonly string[];
}

const MIB = 2 ** 20;
const PARTITIONS = 8;
/** Retention limits the disk space of a run. */
const TOPIC = {
  name: "flood",
  partitions: PARTITIONS,
  configs: { "segment.bytes": `${128 * MIB}`, "retention.bytes": "1" },
};
const CONFIG = ["log.retention.check.interval.ms=1000", "log.segment.delete.delay.ms=0"];
const IN_FLIGHT = 5;
/** A node is saturated when three doublings of the load in a row gain less than this. */
const GAIN_MIN = 1.1;
const OVERLOAD_FACTOR = 10;
const THROUGHPUT_SHARE_MIN = 0.8;
/** An idle node keeps some buffers, and up to 64 MiB of garbage to save its compiled code. */
const KEPT_MIB_MAX = 96;
const RETURN_MS_MAX = 60_000;

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "4" },
    "batch-bytes": { type: "string", default: "1000,16000,900000" },
  },
});
const stepMs = 1000 * wholeNumber("--seconds", values.seconds, 1);
const verdicts = new Verdicts();
for (const size of values["batch-bytes"].split(",")) {
  await measure(wholeNumber("--batch-bytes", size, 100));
}
process.exitCode = verdicts.end();

async function measure(batchBytes: number): Promise<void> {
  await using node = await startCluster({ nodes: 1, config: CONFIG });
  {
    await using cluster = connect(node.addresses);
    await ensureTopics(cluster.admin, [TOPIC]);
  }
  const address = { host: LOOPBACK, port: node.portOf(1) };
  const memoryMib = (): number => anonymousMib(node.pidOf(1));
  const idleMib = memoryMib();
  const steps: Step[] = [];
  const run = async (connections: number): Promise<Step> => {
    const step = await flood(address, { connections, batchBytes, memoryMib });
    const rate = `${(step.bytesPerSecond / 1e6).toFixed(1)} MB/s`;
    console.log(`     ${connections} connections: ${rate}, ${step.memoryMib} MiB`);
    steps.push(step);
    return step;
  };
  console.log(`Batches of ${batchBytes} bytes; the idle node has ${idleMib} MiB`);
  let saturating = await run(1);
  for (let connections = 2; connections <= 8 * saturating.connections; connections *= 2) {
    const step = await run(connections);
    if (step.bytesPerSecond >= GAIN_MIN * saturating.bytesPerSecond) saturating = step;
  }
  const peak = steps.reduce((a, b) => (b.bytesPerSecond > a.bytesPerSecond ? b : a));
  const overloaded = await run(OVERLOAD_FACTOR * peak.connections);
  const share = overloaded.bytesPerSecond / peak.bytesPerSecond;
  const seen = `${share.toFixed(2)} of the peak, which ${peak.connections} connections reach`;
  verdicts.target("throughput at ten times the load", share >= THROUGHPUT_SHARE_MIN, seen);
  verdicts.none(
    "no request fails",
    steps.flatMap(({ failures }) => failures),
  );
  const endMs = performance.now() + RETURN_MS_MAX;
  const hasReturned = (): boolean => memoryMib() <= idleMib + KEPT_MIB_MAX;
  while (!hasReturned() && performance.now() < endMs) await pause(1000);
  verdicts.target("memory returns", hasReturned(), `${memoryMib()} MiB`);
}

/** Counts acknowledgements after a warm-up, and then waits for the requests in flight. */
async function flood(
  address: LoadAddress,
  options: { connections: number; batchBytes: number; memoryMib: () => number },
): Promise<Step> {
  const { connections, batchBytes } = options;
  const { bytes } = batchOf(batchBytes, 1000);
  const frames = Array.from({ length: PARTITIONS }, (_, partition) => {
    const request = produceRequest(TOPIC.name, bytes, -1);
    request.setPartition(partition);
    return request.frame;
  });
  const failures: string[] = [];
  let [sent, acknowledged, isStopping] = [0, 0, false];
  const nextFrame = (): Uint8Array => frames[sent++ % PARTITIONS] as Uint8Array;
  using cleanup = new DisposableStack();
  const open: RawConnection[] = [];
  for (let i = 0; i < connections; i++) {
    let due = 0;
    const connection = await RawConnection.open(address, {
      answered(head) {
        const code = head.getInt16(ANSWERS.produceErrorAt(TOPIC.name));
        if (code === 0) acknowledged++;
        else failures.push(`Produce failed with error code ${code}`);
        due++;
      },
      caughtUp() {
        connection.cork();
        for (; due > 0 && !isStopping; due--) connection.send(nextFrame());
        connection.uncork();
      },
      broken: (error) => failures.push(error.message),
    });
    open.push(cleanup.adopt(connection, () => connection.close()));
  }
  for (const connection of open) for (let i = 0; i < IN_FLIGHT; i++) connection.send(nextFrame());
  await pause(stepMs / 2);
  const [before, sinceMs] = [acknowledged, performance.now()];
  await pause(stepMs);
  const perSecond = (1000 * (acknowledged - before)) / (performance.now() - sinceMs);
  const memoryMib = options.memoryMib();
  isStopping = true;
  await until("all requests have a response", () => acknowledged === sent || failures.length > 0);
  return { connections, bytesPerSecond: perSecond * bytes.length, memoryMib, failures };
}

/** Without mapped files. */
function anonymousMib(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Math.round(Number(/^RssAnon:\s+(\d+)/m.exec(status)?.[1]) / 1024);
}
