// Starts JVMs that run Kafka's test jars, and exchanges lines of JSON with java/Runner.java.

import { spawn } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync, globSync, readFileSync } from "node:fs";
import { mkdtemp, rename } from "node:fs/promises";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { CACHE, removeFolder, temporaryFolder } from "../harness/folders.ts";
import { compileJava, javaLogging, QUICK_JAVA } from "../harness/java/kafka.ts";
import { mavenClasses } from "../harness/java/maven.ts";
import type { Software } from "../harness/software.ts";
import { artifactsOf } from "./artifacts.ts";
import type { Layout, TestResult } from "./results.ts";

export interface RunRequest {
  readonly className: string;
  readonly methods: readonly string[];
  readonly layout: Layout;
  readonly isQuick: boolean;
  readonly reusesProcesses: boolean;
  /** Starts a node, given a properties file. */
  readonly command: readonly string[];
  /** The beginning of the path of each log file. */
  readonly logPrefix: string;
}

export interface RunResponse {
  readonly tests: readonly TestResult[];
  readonly omitsVariants: boolean;
  readonly hasDedicatedLayout: boolean;
  readonly leakedThreads: number;
}

export interface Jvm {
  /** The test classes that start a cluster, by the name of their jar. */
  inventory(): Promise<Record<string, string[]>>;
  list(className: string): Promise<{ methods: string[]; sharesCluster: boolean }>;
  /** Rejects if the JVM exits or hangs. */
  run(request: RunRequest): Promise<RunResponse>;
  /** Also kills its nodes and deletes their data. */
  close(): Promise<void>;
}

/** JUnit's own timeouts only interrupt a test, which can ignore that. */
const RESPONSE_MS_MAX = 45 * 60_000;

/**
 * Some tests connect to fixed ports or to foreign addresses, so a JVM has only its own loopback
 * interface. The PID namespace ensures that no node outlives it.
 */
const ISOLATION = [
  ...["--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child"],
  ...["sh", "-c", 'ip link set lo up && exec "$@"', "sh"],
];

const JVM_OPTIONS = [
  ...QUICK_JAVA,
  "-Xms256M",
  "-Xmx1G",
  "-XX:ReservedCodeCacheSize=200M",
  // Its file is named after the pid, which is the same in every namespace.
  "-XX:-UsePerfData",
  // Standard output carries the responses.
  "-XX:+DisplayVMOutputToStderr",
  "-XX:-PrintWarnings",
  "-XX:+UnlockDiagnosticVMOptions",
  "-XX:-BytecodeVerificationRemote",
  "-Dfile.encoding=UTF-8",
  ...["lang", "util", "io", "nio"].map((name) => `--add-opens=java.base/java.${name}=ALL-UNNAMED`),
  "--add-opens=java.security.jgss/sun.security.krb5=ALL-UNNAMED",
  ...javaLogging("warn"),
];

/** Downloads a release's jars and compiles java/ for them. Returns the arguments of `java`. */
export async function prepareRelease(release: string, broker: Software["kind"]): Promise<string[]> {
  const jars = await mavenClasses(artifactsOf(release));
  const [agent] = globSync(join(dirname(jars), "byte-buddy-agent-*.jar"));
  const properties = [`-Dsuite.release=${release}`, `-Dsuite.broker=${broker}`];
  // These must precede the old Bouncy Castle that the KDC depends on.
  const crypto = globSync(join(dirname(jars), "bc*-jdk18on-*.jar"));
  const classes = [await compileHarness(jars), ...crypto, jars].join(":");
  return [...JVM_OPTIONS, ...properties, `-javaagent:${agent}`, "-cp", classes, "suite.Runner"];
}

async function compileHarness(jars: string): Promise<string> {
  const sources = globSync(join(import.meta.dirname, "java", "**", "*.java")).sort();
  const digest = hash("sha1", [jars, ...sources.map((path) => readFileSync(path))].join());
  const classes = join(CACHE, `kafka-suite-${digest}`);
  if (existsSync(classes)) return classes;
  const work = await mkdtemp(`${classes}-`);
  try {
    await compileJava(sources, jars, work);
    await rename(work, classes);
  } catch (error) {
    await removeFolder(work);
    // A concurrent run may have finished first.
    if (!existsSync(classes)) throw error;
  }
  return classes;
}

export async function startJvm(args: readonly string[]): Promise<Jvm> {
  const cwd = await temporaryFolder("kafka-suite");
  const command = [...ISOLATION, "java", `-Djava.io.tmpdir=${cwd}`, ...args];
  const child = spawn("unshare", command, { cwd, stdio: ["pipe", "pipe", "inherit"] });
  const closed = new Promise((resolve) => child.once("close", resolve));
  const kill = () => child.kill("SIGKILL");
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  // `send` reports an exit, as a missing response.
  child.stdin.on("error", kill);

  async function send<Response>(request: object): Promise<Response> {
    const timer = setTimeout(kill, RESPONSE_MS_MAX);
    child.stdin.write(`${JSON.stringify(request)}\n`);
    const { value, done } = await lines.next();
    clearTimeout(timer);
    if (done) throw new Error(`The JVM exited without a response: ${(await closed) ?? "killed"}`);
    return JSON.parse(value);
  }

  return {
    inventory: () => send({}),
    list: (className) => send({ className }),
    run: send,
    async close() {
      kill();
      await closed;
      await removeFolder(cwd);
    },
  };
}
