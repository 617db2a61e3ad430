// Replaces a node's entry point under --reuse-processes. It runs one new node after another on the
// same threads, because loading and compiling the code takes most of a test's CPU time.

import { closeSync, existsSync, readdirSync, readlinkSync } from "node:fs";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { setFlagsFromString } from "node:v8";
import { MessageChannel, type MessagePort, type Worker } from "node:worker_threads";
import { type HostPackage, Hosts, type Start } from "@odradek/node/hosts";
import { start } from "../../packages/cli/commands/start.ts";

/** Keeps its threads, and gives each node new ports to them. */
class ReusedHosts extends Hosts {
  readonly #ports: MessagePort[] = [];

  override expectReactors(): void {}

  override give(host: HostPackage, thread: string, { data, ports }: Start): Worker {
    const { port1, port2 } = new MessageChannel();
    this.#ports.push(port1);
    const work = { data: { ...data, calls: port2 }, ports: [...ports, port2] };
    const worker = this.worker(thread);
    if (worker === undefined) super.give(host, thread, work);
    else worker.postMessage(work.data, work.ports);
    // The node only exchanges messages with it. An error in a thread ends this process.
    return port1 as unknown as Worker;
  }

  override async end(): Promise<void> {
    for (const port of this.#ports.splice(0)) port.close();
  }
}

/** A node holds the locks of its log directories until its process exits. */
function unlockDirectories(): void {
  for (const fd of readdirSync("/proc/self/fd")) {
    const link = `/proc/self/fd/${fd}`;
    if (existsSync(link) && readlinkSync(link).endsWith("/.lock")) closeSync(Number(fd));
  }
}

/** java/NodeProcess.java sends a line per node: its properties file, a tab, and KAFKA_OPTS. */
async function runNodes(overrides: readonly string[]): Promise<void> {
  const hosts = new ReusedHosts();
  for await (const line of createInterface(process.stdin)) {
    const [properties, options] = line.split("\t");
    process.env["KAFKA_OPTS"] = options;
    process.env["ODRADEK_STARTED_MS"] = `${Date.now()}`;
    await start({ hosts, properties, overrides, failed: console.error });
    unlockDirectories();
    for (const event of ["SIGINT", "SIGTERM", "SIGHUP", "exit"]) process.removeAllListeners(event);
    // Tests are too short to repay the optimization of code that is merely warm.
    setFlagsFromString(
      "--invocation-count-for-maglev=20000 --invocation-count-for-turbofan=200000",
    );
    console.log("The process is idle");
  }
}

const { values } = parseArgs({
  options: { override: { type: "string", multiple: true, default: [] } },
  allowPositionals: true,
});
// As in cli/run_node.ts.
setFlagsFromString("--max-semi-space-size=0");
void runNodes(values.override);
