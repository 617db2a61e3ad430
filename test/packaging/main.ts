// Installs the package into an empty project, by default from a git URL, and uses its node, its
// command and its client.

import { equal, match } from "node:assert/strict";
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { startCommand } from "../harness/processes.ts";
import { runCommand } from "../harness/run_command.ts";

const PROGRAM = `
  import { connect, Producer } from "odradek/client";
  const cluster = connect(process.argv[2]);
  const producer = new Producer(cluster);
  const { offset } = await producer.send({ topic: "installed", value: process.version });
  await producer[Symbol.asyncDispose]();
  cluster.close();
  console.log(offset);`;

const { values } = parseArgs({
  options: { from: { type: "string", default: `git+file://${root}` } },
});
await using project = await mkdtempDisposable(join(tmpdir(), "odradek-install-"));
const options = { cwd: project.path, env: { NODE_COMPILE_CACHE: join(project.path, "cache") } };
await writeFile(join(project.path, "package.json"), '{ "private": true, "type": "module" }');
await writeFile(join(project.path, "program.js"), PROGRAM);
await runCommand("npm", ["install", "--no-audit", "--no-fund", values.from], options);

const odradek = join(project.path, "node_modules", ".bin", "odradek");
const port = await freePort();
const overrides = [
  `listeners=PLAINTEXT://127.0.0.1:${port}`,
  `log.dirs=${join(project.path, "data")}`,
  "odradek.metrics.listener=",
  "odradek.console.listener=",
].map((setting) => `--override=${setting}`);
const environment = options.env;
const node = await startCommand([odradek, "start", ...overrides], { port, environment });
try {
  const create = ["topics", "--create", "--topic=installed", `--bootstrap-server=${node.address}`];
  match(await runCommand(odradek, create, options), /Created topic/);
  equal(await runCommand(process.execPath, ["program.js", node.address], options), "0\n");
} finally {
  equal(await node.stop(), 0);
}
console.log(`ok   a node started from ${values.from}, and stored a record`);
