// One smoke run, with its own process group and temporary directory.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { open, readFile, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { root, temporaryFolder } from "../../test/harness/folders.ts";
import { cpuMsOfExitedChild } from "../tests/cpu_time.ts";
import { TEST_FLAGS } from "../tests/node_flags.ts";

export interface SmokeResult {
  readonly isPassed: boolean;
  readonly output: string;
  readonly ms: number;
  readonly cpuMs: number;
}

const groups = new Set<number>();
process.once("exit", () => groups.forEach(killGroup));

/** A failed run keeps its temporary directory, where tasks leave logs and histories. */
export async function runSmoke(
  { module, args }: { readonly module: string; readonly args: string },
  timeoutMs: number,
): Promise<SmokeResult> {
  const folder = await temporaryFolder("smoke");
  const logPath = join(folder, "output.log");
  // A pipe would stay open for as long as any process that the task has left behind.
  await using log = await open(logPath, "a");
  const words = (args.match(/\S+/g) ?? []).map((word) => word.replace("{tmp}", folder));
  const startMs = performance.now();
  const child = spawn(process.execPath, [...TEST_FLAGS, resolve(root, module), ...words], {
    cwd: root,
    detached: true,
    stdio: ["ignore", log.fd, log.fd],
    env: { ...process.env, ODRADEK_TEST_SMOKE: "1", TMPDIR: folder },
  });
  await once(child, "spawn");
  const group = child.pid as number;
  groups.add(group);
  let timeout: string | undefined;
  const timer = setTimeout(() => {
    timeout = `Killed after ${timeoutMs / 1000} s`;
    killGroup(group);
  }, timeoutMs);
  const [code, signal] = await once(child, "exit");
  const times = { ms: performance.now() - startMs, cpuMs: cpuMsOfExitedChild() };
  clearTimeout(timer);
  killGroup(group);
  let output = await readFile(logPath, "utf8");
  if (code === 0) await rm(folder, { recursive: true, force: true, maxRetries: 10 });
  else output += `${timeout ?? `Exited with ${code ?? signal}`}; its files are in ${folder}`;
  return { isPassed: code === 0, output, ...times };
}

function killGroup(group: number): void {
  if (!groups.delete(group)) return;
  try {
    process.kill(-group, "SIGKILL");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
