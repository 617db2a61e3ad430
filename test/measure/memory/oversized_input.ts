// Runs commands on input beyond their limits, and measures the time and peak memory until each is
// rejected. Exits 1 if one misses a target or its message lacks the limit. Needs GNU time.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { readFile, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { ODRADEK_COMMAND, startProcess } from "../../harness/processes.ts";
import { passesTarget } from "../../harness/verdicts.ts";

interface Case {
  readonly name: string;
  readonly args: readonly string[];
  /** Standard input: one line of so many bytes. */
  readonly lineBytes?: number;
  /** The limit, and the size where it is known. */
  readonly expected: readonly RegExp[];
}

const SECONDS_MAX = 2;
const MEGABYTES_MAX = 200;
/** A command that is still running then is killed. */
const TIMEOUT_SECONDS = 60;
const TIME = "/usr/bin/time";

const { values } = parseArgs({ options: { only: { type: "string", default: "" } } });
if (!existsSync(TIME)) throw new Error(`${TIME} is missing; install GNU time`);
const folder = await temporaryFolder("oversized");
const rejectedDir = join(folder, "rejected");

/** `size`: extends the file with a hole. */
async function file(name: string, content: string, size?: number): Promise<string> {
  const path = join(folder, name);
  await writeFile(path, content);
  if (size !== undefined) await truncate(path, size);
  return path;
}

async function commandCases(address: string): Promise<Case[]> {
  const at = ["--bootstrap-server", address];
  const plan = ["reassign-partitions", ...at, "--execute", "--reassignment-json-file"];
  const csv = ["groups", ...at, "--reset-offsets", "--group", "g", "--dry-run", "--from-file"];
  const client = ["topics", ...at, "--list", "--command-config"];
  const produce = ["produce", ...at, "--topic", "t"];
  const deep = "[".repeat(200_000) + "]".repeat(200_000);
  const huge = await file("huge", "", 3e9);
  const row = (name: string, args: readonly string[], ...expected: RegExp[]): Case => ({
    name,
    args,
    expected,
  });
  return [
    row("JSON nested 200,000 deep", [...plan, await file("deep", deep)], /limit of 64/),
    row(
      'the same under "version"',
      [...plan, await file("v", `{"version":${deep}}`)],
      /limit of 64/,
    ),
    row("3 GB as JSON", [...plan, huge], /3000000000/, /67108864/),
    row("3 GB as CSV", [...csv, huge], /3000000000/, /67108864/),
    row("/dev/zero as JSON", [...plan, "/dev/zero"], /67108864/),
    { ...row("1 GB of JSON on a pipe", [...plan, "-"], /67108864/), lineBytes: 1e9 },
    row(
      "600 MB as --command-config",
      [...client, await file("c", "", 6e8)],
      /600000000/,
      /4194304/,
    ),
    { ...row("a line of 2 MB", produce, /2000\d{3}/, /1048588/), lineBytes: 2e6 },
    { ...row("a line of 1 GB", produce, /33554432/), lineBytes: 1e9 },
  ];
}

async function startCases(): Promise<Case[]> {
  const port = await freePort();
  const overrides = [
    "node.id=1",
    "process.roles=broker,controller",
    "odradek.format.enable=true",
    `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 10}`,
    "controller.listener.names=CONTROLLER",
    `controller.quorum.voters=1@127.0.0.1:${port + 10}`,
    "odradek.metrics.listener=",
    `log.dirs=${rejectedDir}`,
  ].flatMap((setting) => ["--override", setting]);
  const row = (name: string, path: string, ...expected: RegExp[]): Case => ({
    name,
    args: ["start", path, ...overrides],
    expected,
  });
  const keys = Array.from({ length: 100_000 }, (_, i) => `unknown.key.${i}=1\n`).join("");
  const rack = (bytes: number) => file(`rack${bytes}`, `broker.rack=${"x".repeat(bytes)}`);
  return [
    row("3 GB as server.properties", await file("server", "", 3e9), /3000000000/, /4194304/),
    row("/dev/zero as server.properties", "/dev/zero", /4194304/),
    { ...row("1 GB of properties on a pipe", "-", /4194304/), lineBytes: 1e9 },
    row("100,000 unknown keys", await file("keys", keys), /100000 /, /limit is 10000\b/),
    row("broker.rack of 50 MB", await rack(5e7), /50000012/, /4194304/),
    row("broker.rack of 4 MB", await rack(4e6), /4000000/, /32767/),
  ];
}

function* line(bytes: number): Generator<Uint8Array> {
  const chunk = Buffer.alloc(1e6, "x");
  for (let sent = 0; sent < bytes; sent += chunk.length) yield chunk;
}

async function measure({ args, lineBytes = 0 }: Case) {
  const results = join(folder, "time");
  const command = ["timeout", "-s", "KILL", `${TIMEOUT_SECONDS}`, ...ODRADEK_COMMAND];
  const child = spawn(TIME, ["-q", "-o", results, "-f", "%e %U %S %M", ...command, ...args], {
    stdio: "pipe",
  });
  // The command closes its input as soon as it has rejected it.
  child.stdin.on("error", () => undefined);
  Readable.from(line(lineBytes)).pipe(child.stdin);
  const outputs = Promise.all([text(child.stdout), text(child.stderr)]);
  const [status] = await once(child, "exit");
  const message = (await outputs).join("");
  const numbers = (await readFile(results, "utf8")).split(" ").map(Number);
  const [seconds = Number.NaN, user = 0, kernel = 0, kibibytes = Number.NaN] = numbers;
  const megabytes = (kibibytes * 1024) / 1e6;
  return { status, message: message.trim(), seconds, cpuSeconds: user + kernel, megabytes };
}

/** Prints a row, and returns whether the case passed. */
async function check(one: Case): Promise<boolean> {
  const { status, message, seconds, cpuSeconds, megabytes } = await measure(one);
  const checks: readonly (readonly [boolean, string])[] = [
    [status === 1, `exit status ${status}`],
    [passesTarget("time", seconds <= SECONDS_MAX), `over ${SECONDS_MAX} s`],
    [passesTarget("memory", megabytes <= MEGABYTES_MAX), `over ${MEGABYTES_MAX} MB`],
    [one.expected.every((part) => part.test(message)), "the message lacks the limit or the size"],
    [!existsSync(join(rejectedDir, "meta.properties")), "a directory was formatted"],
  ];
  const problems = checks.filter(([isMet]) => !isMet).map(([, problem]) => problem);
  const times = `${seconds.toFixed(2)} s  ${cpuSeconds.toFixed(2)} s CPU`;
  const results = `${times}  ${megabytes.toFixed(0)} MB`;
  console.log(`${one.name.padEnd(32)}${results}  ${problems.join(", ") || "ok"}`);
  console.log(`  ${message.replaceAll(`${folder}/`, "").slice(0, 300)}`);
  return problems.length === 0;
}

try {
  const node = await startProcess({ port: await freePort(), dataDir: join(folder, "data") });
  try {
    const topic = ["--bootstrap-server", node.address, "--topic", "t"];
    await measure({ name: "create", args: ["topics", "--create", ...topic], expected: [] });
    for (const one of [...(await commandCases(node.address)), ...(await startCases())]) {
      if (one.name.includes(values.only) && !(await check(one))) process.exitCode = 1;
    }
  } finally {
    await node.stop();
  }
} finally {
  await removeFolder(folder);
}
