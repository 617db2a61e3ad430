// Runs the command line of the release that a cluster runs.

import type { TestCluster } from "../harness/cluster.ts";
import { runCommand } from "../harness/run_command.ts";

/** Splits `line` at spaces, but not `more`. Returns the output; rejects if the command fails. */
export async function odradek(
  cluster: TestCluster,
  line: string,
  ...more: readonly string[]
): Promise<string> {
  // The last word is "start".
  const [command = "", ...launcher] = (await cluster.origin.server()).slice(0, -1);
  const args = [...line.split(" "), ...more, "--bootstrap-server", cluster.addresses];
  return await runCommand(command, [...launcher, ...args]);
}
