// Real nodes as child processes, for tests and scripts: started on free ports over folders of their
// own, and ended whatever happens.

import { type ChildProcess, spawn, type StdioOptions } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** `npm test` makes this folder (`scripts/tests/bundled_nodes.ts`). */
const bundled = process.env["ODRADEK_TEST_BUNDLE"];
const ownLauncher = bundled === undefined
  ? fileURLToPath(new URL("../../packages/cli/launcher/odradek.mjs", import.meta.url))
  : join(bundled, "launcher", "odradek.mjs");
/** Compiled code of a bundle goes with it. */
const ownCache = bundled === undefined ? {} : { NODE_COMPILE_CACHE: join(bundled, "cache") };

/** The number of reactors of nodes for which neither a test nor a flag chooses one. */
export const TEST_REACTORS = process.env["ODRADEK_TEST_REACTORS"] ?? "1";

/** Below the ephemeral range: a client's own port can then never be the one it connects to. */
const PORTS = { from: 20_000, to: 32_000 } as const;
/** Machines that do much else are slow, nodes that hang never come. */
const READY_MS_MAX = 120_000;
const READY_LINE = / ready in \d+ ms on /;

/** Of a node's controller, so much above the port for clients. */
const CONTROLLER_PORT = 10;

/** A port that is free now, and so is the controller's, ten further on. */
export async function freePort(): Promise<number> {
  return await freePorts(1);
}

/** The first of so many, one after the other, as `freePort` each. */
export async function freePorts(count: number): Promise<number> {
  for (;;) {
    const port = PORTS.from + Math.floor(Math.random() * (PORTS.to - PORTS.from));
    // From eleven on some are both: each is tried once, else it would be in its own way.
    const all = new Set(Array.from({ length: count }, (_, i) => port + i));
    for (const one of [...all]) all.add(one + CONTROLLER_PORT);
    const free = await Promise.all([...all].map(isFree));
    if (free.every((one) => one)) return port;
  }
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}

export async function temporaryFolder(name: string): Promise<string> {
  return await mkdtemp(join(tmpdir(), `odradek-${name}-`));
}

export async function removeFolder(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true });
}

export interface NodeProcess {
  readonly pid: number;
  readonly port: number;
  /** `127.0.0.1:port` */
  readonly address: string;
  /** What it wrote so far. */
  output(): string;
  /** In order. Resolves with its exit status. */
  stop(): Promise<number | null>;
  /** By itself. Resolves with its exit status. */
  ended(): Promise<number | null>;
  /** SIGKILL. */
  kill(): Promise<void>;
}

export interface NodeProcessOptions {
  readonly port: number;
  readonly dataDir: string;
  /** `key=value` each. */
  readonly overrides?: readonly string[];
  /** How long it may take until it is ready. */
  readonly readyMsMax?: number;
  /** A command that becomes the one behind it, in another network for one. */
  readonly through?: readonly string[];
  /** Of an installed package; absent: this checkout's. */
  readonly launcher?: string;
  /** Variables beside our own. */
  readonly environment?: Readonly<Record<string, string>>;
}

/** Resolves when the node says that it is ready. Rejects with its output if it ends before. */
export async function startProcess(options: NodeProcessOptions): Promise<NodeProcess> {
  const { port, dataDir, overrides = [], through = [], launcher = ownLauncher } = options;
  const { environment = {}, readyMsMax } = options;
  const settings = [
    `listeners=PLAINTEXT://127.0.0.1:${port}`,
    `log.dirs=${dataDir}`,
    "odradek.metrics.listener=",
    "odradek.console.listener=",
    ...overrides,
  ];
  const args = settings.flatMap((setting) => ["--override", setting]);
  const command = [...through, process.execPath, launcher, "start", ...args];
  return await startCommand(command, { port, environment, readyMsMax });
}

/** A node that is configured by a file or by variables alone. */
export async function startConfigured({ args, environment, port }: {
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly port: number;
}): Promise<NodeProcess> {
  const command = [process.execPath, ownLauncher, "start", ...args];
  return await startCommand(command, { port, environment, readyMsMax: undefined });
}

export async function startCommand(
  [command = "", ...rest]: readonly string[],
  { port, environment, readyMsMax = READY_MS_MAX, readyLine = READY_LINE }: {
    readonly port: number;
    readonly environment: Readonly<Record<string, string>>;
    readonly readyMsMax?: number | undefined;
    /** Matches the output of a process that is ready. Default: Odradek's line. */
    readonly readyLine?: RegExp;
  },
): Promise<NodeProcess> {
  const env = { ...process.env, ...ownCache, ...environment };
  const child = spawn(command, rest, { cwd: tmpdir(), stdio: ["ignore", "pipe", "pipe"], env });
  let output = "";
  const take = (chunk: Buffer): void => {
    output += chunk.toString();
  };
  child.stdout.on("data", take);
  child.stderr.on("data", take);
  const ended = new Promise<number | null>((resolve) => child.once("exit", resolve));
  endWithUs(child);
  await ready(child, () => output, { msMax: readyMsMax, readyLine });
  const end = async (signal: NodeJS.Signals): Promise<number | null> => {
    child.kill(signal);
    return await ended;
  };
  return {
    pid: child.pid ?? -1,
    port,
    address: `127.0.0.1:${port}`,
    output: () => output,
    stop: () => end("SIGTERM"),
    ended: () => ended,
    kill: async () => void await end("SIGKILL"),
  };
}

/** A start, whatever comes of it. */
export function begin(args: readonly string[], stdio: StdioOptions): ChildProcess {
  return spawnOdradek(["start", ...args], stdio);
}

/** Runs any command of `odradek` as a process of its own. */
export function spawnOdradek(args: readonly string[], stdio: StdioOptions): ChildProcess {
  const child = spawn(process.execPath, [ownLauncher, ...args], {
    cwd: tmpdir(),
    stdio,
    env: { ...process.env, ...ownCache },
  });
  endWithUs(child);
  return child;
}

/** Also a test that dies leaves no node behind. */
function endWithUs(child: ChildProcess): void {
  const end = (): void => void child.kill("SIGKILL");
  process.once("exit", end);
  child.once("exit", () => process.off("exit", end));
}

function ready(
  child: ChildProcess,
  output: () => string,
  { msMax, readyLine }: { readonly msMax: number; readonly readyLine: RegExp },
): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      child.kill("SIGKILL");
      reject(new Error(`Not ready after ${msMax / 1000} s:\n${output()}`));
    }, msMax);
    const done = (action: () => void): void => {
      clearTimeout(timer);
      for (const stream of streams) stream?.off("data", check);
      action();
    };
    const check = (): void => {
      if (readyLine.test(output())) done(resolve);
    };
    const streams = [child.stdout, child.stderr];
    for (const stream of streams) stream?.on("data", check);
    child.once("exit", (code) => done(() => reject(new Error(`exit ${code}:\n${output()}`))));
  });
}

/** What a start that must fail says on standard error, and its exit status. */
export function failedStart(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<{ readonly code: number | null; readonly output: string }> {
  const env = { ...process.env, ...ownCache, ...environment };
  const child = spawn(process.execPath, [ownLauncher, "start", ...args], { cwd: tmpdir(), env });
  let output = "";
  child.stderr.on("data", (chunk: Buffer) => (output += chunk.toString()));
  return new Promise((resolve) => {
    const timer = setTimeout(() => child.kill("SIGKILL"), READY_MS_MAX);
    child.once("close", (code) => {
      clearTimeout(timer);
      resolve({ code, output });
    });
  });
}
