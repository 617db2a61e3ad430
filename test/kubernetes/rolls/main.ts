// Makes the image and starts the scenario, in a process that finds pods by their names.

import { spawn } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { Cluster, externalImage, helmMissing } from "../cluster.ts";

const SCENARIO = fileURLToPath(new URL("scenario.ts", import.meta.url));

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      cluster: { type: "string" },
      namespace: { type: "string", default: "rolls" },
      image: { type: "string", default: "odradek" },
    },
  });
  const missing = await helmMissing();
  if (missing !== undefined) {
    console.error(missing);
    return 2;
  }
  await using cluster = await Cluster.start({ folder: values.cluster });
  const image = await cluster.nodeImage(values.image);
  const args = [SCENARIO, cluster.folder, values.namespace, image];
  if (externalImage() !== undefined)
    return await run(process.execPath, [...process.execArgv, ...args]);
  return await withNames(join(cluster.folder, "hosts"), args);
}

/** This Node with these arguments, and with a file of names in place of the machine's. */
function withNames(hosts: string, args: readonly string[]): Promise<number> {
  const command = ['mount --bind "$0" /etc/hosts && exec "$@"', hosts, process.execPath];
  const all = ["--mount", "sh", "-c", ...command, ...process.execArgv, ...args];
  return run("unshare", all);
}

function run(program: string, args: readonly string[]): Promise<number> {
  const child = spawn(program, args, { stdio: "inherit" });
  return new Promise((resolve, reject) => {
    child.once("error", reject);
    child.once("exit", (code) => resolve(code ?? 1));
  });
}

process.exitCode = await main();
