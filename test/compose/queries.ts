// Every panel's and every alert's query, while clients write and read and a broker is gone.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { root } from "../harness/folders.ts";
import { Project } from "./project.ts";

/** Rates are asked for over a minute, and the load begins 15 s before the fault. */
const ASKED_AFTER_MS = 62_000;
const FAULT_SECONDS = 60;

async function main(): Promise<number> {
  await using project = new Project({ files: ["docker-compose.yml"], name: "odradek" });
  await project.up();
  const seconds = ["--quick", "--seconds", `${FAULT_SECONDS}`];
  const hurt = script("chaos/kill_leader.ts", "--on", "compose", ...seconds);
  await delay(ASKED_AFTER_MS);
  const asked = await script("run.ts", "check-queries");
  return Math.max(asked, await hurt);
}

async function script(name: string, ...args: readonly string[]): Promise<number> {
  const child = spawn(process.execPath, [join(root, "scripts", name), ...args], {
    stdio: "inherit",
  });
  const [code] = await once(child, "exit");
  return code ?? 1;
}

process.exit(await main());
