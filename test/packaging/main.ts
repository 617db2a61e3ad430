// Installs this repository into a folder of its own as a user does, from a git URL, and uses what
// comes: the command, a node, and the client.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { removeFolder, root, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { runCommand } from "../harness/run_command.ts";
import { startProcess } from "../harness/processes.ts";

const PROGRAM = `
  import { connect, Producer } from "odradek/client";
  const cluster = connect(process.argv[2]);
  const producer = new Producer(cluster);
  const { offset } = await producer.send({ topic: "installed", value: process.version });
  await producer[Symbol.asyncDispose]();
  cluster.close();
  console.log(offset);`;
/** The oldest that the client runs on. */
const CLIENT_NODE_MIN = 22;

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { npm: { type: "string" }, from: { type: "string", default: `git+file://${root}` } },
  });
  const folders = positionals.length === 0 ? [""] : positionals;
  const dataDir = await temporaryFolder("install-data");
  const node = await startProcess({ port: await freePort(), dataDir });
  let failed = 0;
  for (const folder of folders) {
    try {
      console.log(`ok   ${await tryOne({ folder, ...values, address: node.address })}`);
    } catch (error) {
      failed++;
      console.log(`FAIL ${folder}: ${reason(error)}`);
    }
  }
  await node.stop();
  await removeFolder(dataDir);
  return failed === 0 ? 0 : 1;
}

interface Trial {
  /** With the executable \`node\`; "": the first one on the path. */
  readonly folder: string;
  /** npm-cli.js of another npm. */
  readonly npm?: string | undefined;
  readonly from: string;
  readonly address: string;
}

async function tryOne({ folder, npm, from, address }: Trial): Promise<string> {
  const env = { PATH: `${folder === "" ? "" : `${folder}:`}${process.env["PATH"]}` };
  const cwd = await temporaryFolder("install");
  const run = (command: string, ...args: string[]) => runCommand(command, args, { cwd, env });
  const [command, ...first] = npm === undefined ? ["npm"] : ["node", npm];
  const runNpm = (...args: string[]) => run(command, ...first, ...args);
  try {
    await writeFile(join(cwd, "package.json"), '{ "private": true, "type": "module" }');
    await writeFile(join(cwd, "program.js"), PROGRAM);
    const version = (await run("node", "--version")).trim();
    await runNpm("install", "--no-audit", "--no-fund", from);
    const topic = ["--create", "--if-not-exists", "--topic", "installed"];
    const odradek = join(cwd, "node_modules", ".bin", "odradek");
    await run(odradek, "topics", ...topic, `--bootstrap-server=${address}`);
    const hasClient = Number.parseInt(version.slice(1), 10) >= CLIENT_NODE_MIN;
    if (hasClient) await run("node", "program.js", address);
    return `Node ${version}, npm ${(await runNpm("--version")).trim()}`;
  } finally {
    await removeFolder(cwd);
  }
}

process.exit(await main());
