// One smoke run, with its own process group and temporary directory.

import { readFile, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { root, temporaryFolder } from "../../test/harness/folders.ts";
import { cpuMsOfExitedChild } from "../tests/cpu_time.ts";
import { TEST_FLAGS } from "../tests/node_flags.ts";
import { runInGroup } from "./process_group.ts";

export interface SmokeResult {
  readonly isPassed: boolean;
  readonly output: string;
  readonly ms: number;
  readonly cpuMs: number;
}

/** A failed run keeps its temporary directory, where tasks leave logs and histories. */
export async function runSmoke(
  { module, args }: { readonly module: string; readonly args: string },
  timeoutMs: number,
): Promise<SmokeResult> {
  const folder = await temporaryFolder("smoke");
  const logPath = join(folder, "output.log");
  const words = (args.match(/\S+/g) ?? []).map((word) => word.replace("{tmp}", folder));
  const startMs = performance.now();
  let cpuMs = 0;
  const command = [process.execPath, ...TEST_FLAGS, resolve(root, module), ...words] as const;
  const failure = await runInGroup(command, {
    cwd: root,
    env: { ODRADEK_TEST_SMOKE: "1", TMPDIR: folder },
    logPath,
    timeoutMs,
    onExit: () => {
      cpuMs = cpuMsOfExitedChild();
    },
  });
  const ms = performance.now() - startMs;
  let output = await readFile(logPath, "utf8");
  if (failure === undefined) await rm(folder, { recursive: true, force: true, maxRetries: 10 });
  else output += `${failure}; its files are in ${folder}`;
  return { isPassed: failure === undefined, output, ms, cpuMs };
}
