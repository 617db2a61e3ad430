// Runs single nodes as child processes, which never outlive the test. See also `cluster.ts`.

import { type ChildProcess, spawn, type StdioOptions } from "node:child_process";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** `npm test` makes this folder (`scripts/tests/bundled_nodes.ts`). */
const bundled = process.env["ODRADEK_TEST_BUNDLE"];
export const LAUNCHER: string =
  bundled === undefined
    ? fileURLToPath(new URL("../../packages/cli/launcher/odradek.mjs", import.meta.url))
    : join(bundled, "launcher", "odradek.mjs");
export const ODRADEK_COMMAND: readonly string[] = [process.execPath, LAUNCHER];

/** The number of reactors of nodes for which neither a test nor a flag chooses one. */
export const TEST_REACTORS = process.env["ODRADEK_TEST_REACTORS"] ?? "1";

/** The product's default, for measurements and for tests of it. */
export const LAZY_REACTORS = "odradek.reactor.lazy.start.enable=true";

/**
 * Defaults to put before a node's `config`. A test that asks for several reactors wants requests to
 * cross them, but rarely has the load that would start them.
 */
export function reactorStartConfig(config: readonly string[]): string[] {
  const count = config.findLast((line) => line.startsWith("odradek.reactors="))?.split("=")[1];
  return (count ?? TEST_REACTORS) === "1" ? [] : ["odradek.reactor.lazy.start.enable=false"];
}

/** Long enough for a JVM on a busy machine. */
const READY_MS_MAX = 180_000;
/** The duration is negative if a test has set the clock back. */
const READY_LINE = / ready in -?\d+ ms on /;
/** Characters that are searched again with each chunk. Kafka can log megabytes as it starts. */
const READY_OVERLAP = 4096;

export interface NodeProcess {
  readonly pid: number;
  readonly port: number;
  /** `127.0.0.1:port` */
  readonly address: string;
  /** Its standard output and error so far. */
  output(): string;
  /** Sends SIGTERM. Resolves with its exit status. */
  stop(): Promise<number | null>;
  /** Resolves with its exit status. */
  ended(): Promise<number | null>;
  /** SIGKILL. */
  kill(): Promise<void>;
}

export interface NodeProcessOptions {
  readonly port: number;
  readonly dataDir: string;
  /** `key=value` each. */
  readonly overrides?: readonly string[];
  /** The longest wait for it to be ready. */
  readonly readyMsMax?: number;
  /** A command prefix, such as one that enters a network namespace. */
  readonly through?: readonly string[];
  /** The launcher of an installed package. Default: this checkout's. */
  readonly launcher?: string;
  /** Additional environment variables. */
  readonly environment?: Readonly<Record<string, string>>;
}

/** Resolves when the node says that it is ready. Rejects with its output if it ends before. */
export async function startProcess(options: NodeProcessOptions): Promise<NodeProcess> {
  const { port, dataDir, overrides = [], through = [], launcher = LAUNCHER } = options;
  const { environment = {}, readyMsMax } = options;
  const settings = [
    `listeners=PLAINTEXT://127.0.0.1:${port}`,
    `log.dirs=${dataDir}`,
    "odradek.metrics.listener=",
    "odradek.console.listener=",
    ...reactorStartConfig(overrides),
    ...overrides,
  ];
  const args = settings.flatMap((setting) => ["--override", setting]);
  const command = [...through, process.execPath, launcher, "start", ...args];
  return await startCommand(command, { port, environment, readyMsMax });
}

/** A node that is configured by a file or by variables alone. */
export async function startConfigured({
  args,
  environment,
  port,
}: {
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly port: number;
}): Promise<NodeProcess> {
  const command = [process.execPath, LAUNCHER, "start", ...args];
  return await startCommand(command, { port, environment, readyMsMax: undefined });
}

export async function startCommand(
  [command = "", ...rest]: readonly string[],
  {
    port,
    environment,
    readyMsMax = READY_MS_MAX,
    readyLine = READY_LINE,
  }: {
    readonly port: number;
    readonly environment?: NodeJS.ProcessEnv;
    readonly readyMsMax?: number | undefined;
    /** Matches the output of a process that is ready. Default: Odradek's line. */
    readonly readyLine?: RegExp | undefined;
  },
): Promise<NodeProcess> {
  const env = { ...process.env, ...environment };
  const child = spawn(command, rest, { cwd: tmpdir(), stdio: ["ignore", "pipe", "pipe"], env });
  let output = "";
  const take = (chunk: Buffer): void => {
    output += chunk.toString();
  };
  child.stdout.on("data", take);
  child.stderr.on("data", take);
  const ended = new Promise<number | null>((resolve) => child.once("exit", resolve));
  killAtExit(child);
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
    kill: async () => void (await end("SIGKILL")),
  };
}

/** Runs `odradek start` without waiting for the node. */
export function begin(args: readonly string[], stdio: StdioOptions): ChildProcess {
  return spawnOdradek(["start", ...args], stdio);
}

/** Runs any command of `odradek` as a process of its own. */
export function spawnOdradek(args: readonly string[], stdio: StdioOptions): ChildProcess {
  const child = spawn(process.execPath, [LAUNCHER, ...args], { cwd: tmpdir(), stdio });
  killAtExit(child);
  return child;
}

const children = new Set<ChildProcess>();
process.once("exit", () => {
  for (const child of children) child.kill("SIGKILL");
});

/** By default SIGTERM skips the "exit" event. A program with its own handler decides itself. */
function exitOnSigterm(): void {
  if (process.listenerCount("SIGTERM") === 1) process.exit(128 + constants.signals.SIGTERM);
}

function killAtExit(child: ChildProcess): void {
  if (children.size === 0) process.prependListener("SIGTERM", exitOnSigterm);
  children.add(child);
  child.once("exit", () => {
    children.delete(child);
    if (children.size === 0) process.off("SIGTERM", exitOnSigterm);
  });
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
    let recent = "";
    const check = (chunk: Buffer): void => {
      recent = recent.slice(-READY_OVERLAP) + chunk.toString();
      if (readyLine.test(recent)) done(resolve);
    };
    const streams = [child.stdout, child.stderr];
    for (const stream of streams) stream?.on("data", check);
    child.once("error", (error) => done(() => reject(error)));
    child.once("exit", (code) => done(() => reject(new Error(`exit ${code}:\n${output()}`))));
  });
}

/** Returns the standard error and the exit status of a start that must fail. */
export function failedStart(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<{ readonly code: number | null; readonly output: string }> {
  const env = { ...process.env, ...environment };
  const child = spawn(process.execPath, [LAUNCHER, "start", ...args], { cwd: tmpdir(), env });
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
