// The three nodes of docs/deploy/production.md on one machine. What the page says of node 1 is
// changed to each node's own names, ports and folders.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { odradekIn } from "../harness/page_session.ts";
import { until } from "../harness/wait.ts";
import { textOf } from "../harness/commands.ts";

export const NODES: readonly number[] = [1, 2, 3];
/** The ports that the pages use, the same on each machine. */
export const PORTS: readonly number[] = [9092, 9093, 9094, 9095, 9096];

export class RunningCluster {
  readonly #folder: string;
  readonly #port: number;
  readonly #isStatic: boolean;
  readonly #nodes = new Map<number, ChildProcess>();

  /** `isStatic` replaces the bootstrap servers of the pages with `controller.quorum.voters`. */
  constructor(folder: string, port: number, isStatic = false) {
    this.#folder = folder;
    this.#port = port;
    this.#isStatic = isStatic;
  }

  addressOf(node: number, port: number): string {
    return `localhost:${this.#port + PORTS.indexOf(port) * NODES.length + node - 1}`;
  }

  fileOf(node: number): string {
    return join(this.#folder, `node-${node}`, "server.properties");
  }

  /** What the page says of node 1, for this one. */
  settingsFor(node: number, settings: string): string {
    const servers = /^controller\.quorum\.bootstrap\.servers=(.*)$/m;
    const voters = (_: string, all: string): string =>
      `controller.quorum.voters=${all.replaceAll(/kafka-(\d)/g, "$1@$&")}`;
    return (this.#isStatic ? settings.replace(servers, voters) : settings)
      .replaceAll("//kafka-1:", `//kafka-${node}:`)
      .replaceAll(/\/\/:(\d+)/g, (_, port: string) => `//${this.addressOf(node, Number(port))}`)
      .replaceAll(/kafka-(\d):(\d+)/g, (_, id: string, port: string) =>
        this.addressOf(Number(id), Number(port)),
      )
      .replace(/^node\.id=.*$/m, `node.id=${node}`)
      .replace(/^broker\.rack=.*$/m, `broker.rack=rack-${node}`)
      .replace(/^log\.dirs=.*$/m, `log.dirs=${join(this.#folder, `node-${node}`, "data")}`);
  }

  logOf(node: number): Promise<string> {
    // "a+" creates the file, which the shell may open only after the first poll.
    return readFile(join(this.#folder, `node-${node}`, "log"), { encoding: "utf8", flag: "a+" });
  }

  async start(node: number): Promise<void> {
    const log = join(this.#folder, `node-${node}`, "log");
    const before = (await this.logOf(node)).split(" ready in ").length;
    const child = spawn(
      "sh",
      ["-c", `exec "$0" start "$1" >> "$2" 2>&1`, odradekIn(this.#folder), this.fileOf(node), log],
      { env: { ...process.env, KAFKA_ODRADEK_METRICS_LISTENER: "" } },
    );
    const end = (): void => void child.kill("SIGKILL");
    process.once("exit", end);
    child.once("exit", () => process.off("exit", end));
    this.#nodes.set(node, child);
    await until(`node ${node} is ready`, async () => {
      if (child.exitCode !== null) throw new Error(await readFile(log, "utf8"));
      return (await readFile(log, "utf8")).split(" ready in ").length > before;
    });
  }

  async stop(node: number, signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    const child = this.#nodes.get(node);
    if (child === undefined || child.exitCode !== null) return;
    child.kill(signal);
    await once(child, "exit");
  }

  /** One node after the other, as docs/deploy/production.md says. */
  async restart(at: readonly string[]): Promise<void> {
    for (const node of NODES) {
      await this.stop(node);
      await this.start(node);
      await until(`all replicas are in sync after node ${node}`, async () => {
        const args = ["topics", "--describe", "--under-replicated-partitions", ...at];
        return (await textOf(...args)) === "";
      });
    }
  }

  kill(): void {
    for (const child of this.#nodes.values()) child.kill("SIGKILL");
  }
}
