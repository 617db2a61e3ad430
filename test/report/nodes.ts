// Three nodes to which something happens, and reports of them.

import { join } from "node:path";
import { run } from "@odradek/cli/program";
import { openReport } from "@odradek/cli/report/content";
import type { reportJson } from "@odradek/operations/health/finding";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { startCluster, type TestCluster } from "../harness/cluster.ts";

export const TOPIC = "orders";
/** In the configuration of each node, on its command line and in its environment. */
export const SECRET = "hunter2-of-the-test";
const VARIABLES = {
  MY_ACCESS_TOKEN: SECRET,
  DATABASE: `postgres://me:${SECRET}@db/orders`,
  OPTIONS: `-Dssl.key.password=${SECRET} -Da=b`,
};

export interface Reported {
  readonly path: string;
  /** `subject: fault` each. */
  readonly findings: readonly string[];
  readonly tookMs: number;
}

/** Files of a report in which the secret stands. */
export async function leaksIn(path: string): Promise<readonly string[]> {
  const content = await openReport(path);
  const leaks: string[] = [];
  for (const name of content.names) {
    if (Buffer.concat(await Array.fromAsync(content.read(name))).includes(SECRET)) leaks.push(name);
  }
  return leaks;
}

/** `own`: settings of single nodes at their next start, `key=value` each. */
export async function startNodes(
  own: ReadonlyMap<number, readonly string[]>,
): Promise<TestCluster> {
  // Nodes have the environment of who starts them.
  Object.assign(process.env, VARIABLES);
  const nodes = await startCluster({
    config: [
      "min.insync.replicas=2",
      "transaction.partition.verification.enable=false",
      // Nothing uses them.
      `ssl.keystore.password=${SECRET}`,
      "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required " +
        `username="a" password="${SECRET}";`,
    ],
    configOf: (id) => own.get(id) ?? [],
  });
  const topic = ["--create", "--topic", TOPIC, "--replication-factor", "3"];
  await odradek("topics", ...topic, "--bootstrap-server", nodes.addresses);
  return nodes;
}

/** What it says. Throws if it fails. */
export async function odradek(...args: string[]): Promise<string> {
  const terminal = new MemoryTerminal();
  const code = await run(args, terminal);
  const said = terminal.output + terminal.remarks.join("\n");
  if (code !== 0) throw new Error(`odradek ${args.join(" ")}: ${said}`);
  return said;
}

export async function report(nodes: TestCluster, args: readonly string[]): Promise<Reported> {
  const began = performance.now();
  const said = await odradek("report", "--no-docker", "--out-dir", nodes.folder, ...args);
  const tookMs = performance.now() - began;
  const [, name = ""] = /^Report file (report-[\d_-]+\.zip) created$/m.exec(said) ?? [];
  const path = join(nodes.folder, name);
  const shown = JSON.parse(await odradek("report", "show", path, "--json")) as {
    readonly findings: readonly ReturnType<typeof reportJson>[];
  };
  return { path, tookMs, findings: shown.findings.map((one) => `${one.subject}: ${one.fault}`) };
}
