// The throwaway broker, the client and the command line of an installation.

import { match, rejects, strictEqual } from "node:assert";
import { execSync, spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { COMMANDS } from "../../packages/cli/registry.ts";
import { until } from "../harness/wait.ts";
import type { Installation } from "./installation.ts";

/** Stands for a test runner. `detached` keeps Windows from ending the child together with it. */
const PARENT = `const [program, ...args] = process.argv.slice(1);
  require("node:child_process").spawn(program, args, { stdio: "inherit", detached: true });`;

export async function checkTools(installation: Installation): Promise<void> {
  const { node, app, bin, env, run } = installation;
  const command = [...node, bin, "throwaway", "--tls", "--topic", "lines:1"];
  const parent = spawn(process.execPath, ["-e", PARENT, ...command], {
    env: { ...process.env, ...env },
    stdio: ["ignore", "pipe", "inherit"],
  });
  try {
    const first = await createInterface(parent.stdout)[Symbol.asyncIterator]().next();
    if (first.done) throw new Error("The throwaway broker exited without printing its address");
    const { bootstrapServers: address, caCertificate } = JSON.parse(first.value);
    await writeFile(join(app, "throwaway.pem"), caCertificate);
    await run(["application.mjs", address, "throwaway.pem", "write:all", "verify:all"]);
    console.log("ok   the client uses all codecs, TLS and transactions with a throwaway broker");
    await checkCommands(installation, address);
    if (process.platform === "win32") await checkWindowsCommands(installation);
    parent.kill("SIGKILL");
    await until("the exit of the throwaway broker", () => isClosed(address));
    console.log("ok   the throwaway broker exits when its parent is killed");
  } finally {
    parent.kill("SIGKILL");
    parent.stdout.destroy();
  }
}

async function checkCommands({ bin, run }: Installation, address: string): Promise<void> {
  const odradek = (line: string, input = "") =>
    run([bin, ...line.split(" "), "--profile", "test"], input);
  await run([
    bin,
    ...`profile create test --bootstrap-server ${address} --ca throwaway.pem`.split(" "),
  ]);
  await odradek("produce --topic lines --compression-codec snappy", "é\r\nb\r\n");
  strictEqual(await odradek("consume --topic lines --from-beginning --max-messages 2"), "é\nb\n");
  console.log("ok   the command line produces and consumes with a profile");
}

/** A command that binds a function of the C library when it loads fails only on Windows. */
async function checkWindowsCommands({ app, bin, run }: Installation): Promise<void> {
  const odradek = (line: string) => run([bin, ...line.split(" ")]);
  const shim = "node_modules\\.bin\\odradek.cmd storage random-uuid";
  match(execSync(shim, { cwd: app, encoding: "utf8" }), /^[\w-]{22}\n$/);
  for (const { name } of COMMANDS) match(await odradek(`help ${name}`), /Usage: odradek/);
  match(await odradek("topics --list --profile test"), /^lines$/m);
  match(await odradek("report --no-docker --profile test"), /Report file .* created/);
  await rejects(odradek("start"), /odradek throwaway/);
  for (const line of [
    "storage format -c a -t b",
    "quorum recover",
    "report --no-docker --offline .",
  ]) {
    await rejects(odradek(line), /is not available on Windows: use WSL 2 or Docker\n$/);
  }
  console.log(`ok   all ${COMMANDS.length} commands load, and those of a node name an alternative`);
}

function isClosed(address: string): Promise<boolean> {
  const socket = connect(Number(address.split(":")[1]), "127.0.0.1");
  return new Promise<boolean>((resolve) => {
    socket.once("connect", () => resolve(false)).once("error", () => resolve(true));
  }).finally(() => socket.destroy());
}
