// Runs streams_application.ts on the packages of a checkout.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestCluster } from "../harness/cluster.ts";
import { runCommand } from "../harness/run_command.ts";

/** The application's state directory, beside the node's directory. */
export const STATE_DIRECTORY = "state";
const TIMEOUT_MS = 240_000;

export interface ApplicationOptions {
  readonly checkout: string;
  readonly round: 1 | 2;
  /** A command prefix. */
  readonly through?: readonly string[];
}

export interface ApplicationOutput {
  /** The changelog offsets that the state directory lacked. */
  readonly restoredRecords: number;
  readonly results: { readonly state: object; readonly events: readonly string[] };
}

export async function runApplication(
  { addresses: address, folder }: TestCluster,
  { checkout, round, through = [] }: ApplicationOptions,
): Promise<ApplicationOutput> {
  const node = [process.execPath, "--conditions=odradek", "--input-type=module-typescript"];
  const [command = "", ...args] = [...through, ...node];
  const stateDirectory = join(folder, STATE_DIRECTORY);
  // A module on standard input resolves its imports from the working directory.
  const output = await runCommand(command, args, {
    cwd: checkout,
    input: await readFile(join(import.meta.dirname, "streams_application.ts"), "utf8"),
    env: { APPLICATION: JSON.stringify({ address, stateDirectory, round }) },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  return JSON.parse(output);
}
