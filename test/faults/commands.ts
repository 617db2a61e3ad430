// Runs an operator's commands against a cluster.

import type { TestCluster } from "../harness/cluster.ts";
import { textOf } from "../harness/commands.ts";
import { runCommand } from "../harness/run_command.ts";
import type { Checkout } from "../harness/software.ts";

/** Returns the output, and rejects if the command fails. Default `release`: this checkout. */
export async function odradek(
  nodes: TestCluster,
  line: string | readonly string[],
  release?: Checkout,
): Promise<string> {
  const words = typeof line === "string" ? line.split(" ") : line;
  const args = [...words, "--bootstrap-server", nodes.addresses];
  if (release !== undefined) {
    const [command = "", ...rest] = release.command;
    return await runCommand(command, [...rest, ...args]);
  }
  const output = await textOf(...args);
  if (/^exit \d+$/m.test(output)) throw new Error(`odradek ${words.join(" ")}:\n${output}`);
  return output;
}
