// Bundles the checkout for a run, so that editing the sources does not affect it.

import { hash } from "node:crypto";
import { join } from "node:path";
import { createBundle } from "../../scripts/tests/bundled_nodes.ts";
import { root } from "../harness/folders.ts";
import { reactorStartConfig } from "../harness/processes.ts";
import { runCommand } from "../harness/run_command.ts";
import { type Patch, withBug } from "../simulation/planted/planted_bug.ts";

export interface Build {
  /** Starts a node, given a properties file. */
  readonly command: readonly string[];
  readonly commit: string;
  readonly reusesProcesses: boolean;
  remove(): Promise<void>;
}

const LISTENER = "packages/node/metrics/listener.ts";

/**
 * Tests poll a server's state in their own JVM, and expect that to be current and cheap. So the
 * metrics listener does not cache, and serves the applied metadata offset on a page of its own.
 * The controller updates its gauges after each commit. Two more pages write the checkpoint files
 * and list the offline log directories.
 */
export const PROBES: readonly Patch[] = [
  { file: LISTENER, text: "const KEPT_MS = 1000;", instead: "const KEPT_MS = 0;" },
  {
    file: LISTENER,
    text: '"/livez":',
    instead: `"/applied": () => ({ status: 200, contentType: "text/plain", text: metrics.applied }),
      "/checkpoint": async () =>
        ({ status: 200, contentType: "text/plain", text: await globalThis.checkpoint() }),
      "/offline": () => ({ status: 200, contentType: "text/plain", text: globalThis.offline() }),
      "/livez":`,
  },
  {
    file: "packages/broker/directories/checkpoint_files.ts",
    text: "this.#options = options;",
    instead: `this.#options = options;
      globalThis.checkpoint = () => this.write().then(String, String);
      globalThis.offline = () =>
        options.directories.filter(isOffline).map(({ path }) => path).join("\\n");`,
  },
  {
    file: "packages/node/metrics/node_metrics.ts",
    text: "get liveness()",
    instead: `get applied() {
        const { node, gauges, appliedEndOffset } = this.#options;
        return String(node.roles.broker ? appliedEndOffset() : gauges.value("appliedEndOffset"));
      }
      get liveness()`,
  },
  {
    file: "packages/controller/main.ts",
    text: "[feedOf(followers, fed)]",
    instead: `[feedOf(followers, fed),
      { follow: () => void setImmediate(() => replica?.tellOf(gauges)), restore() {} }]`,
  },
];

/** Lets a thread serve one node after another, each on its own port. See reused_process.ts. */
export const REUSE: readonly Patch[] = [
  ...["packages/broker/main.ts", "packages/controller/main.ts"].flatMap((file) => [
    { file, text: "parentPort.once(", instead: "parentPort.on(" },
    { file, text: "portCalls(parentPort,", instead: "portCalls(data.calls," },
  ]),
  // Every thread would run a full garbage collection after each start.
  {
    file: "packages/network/bounds/at_rest.ts",
    text: "LOOK_MS = 2000",
    instead: "LOOK_MS = 60000",
  },
];

export interface BuildOptions {
  readonly reactors: number;
  readonly reusesProcesses: boolean;
  readonly bugs: readonly Patch[];
}

export async function buildNodes({
  reactors,
  reusesProcesses,
  bugs,
}: BuildOptions): Promise<Build> {
  const patches = [...PROBES, ...(reusesProcesses ? REUSE : []), ...bugs];
  const { home, remove } = await createBundle((file, source) => {
    if (reusesProcesses && file === "packages/cli/node_main.ts") {
      return 'import "../../test/kafka_suite/reused_process.ts";';
    }
    return patches.reduce(
      (text, patch) => withBug({ name: patch.text, caughtBy: [], ...patch }, text, file),
      source,
    );
  });
  const config = [`odradek.reactors=${reactors}`];
  const overrides = [...config, ...reactorStartConfig(config)].map((line) => `--override=${line}`);
  const command = [process.execPath, join(home, "launcher", "odradek.mjs"), "start", ...overrides];
  return { command, commit: await currentCommit(), reusesProcesses, remove };
}

/** Uncommitted changes of tracked files add their hash, so that two states never share a name. */
export async function currentCommit(): Promise<string> {
  const git = (...args: string[]) => runCommand("git", args, { cwd: root });
  const head = await git("rev-parse", "--short=8", "HEAD").catch(() => undefined);
  if (head === undefined) return "unknown";
  const changes = await git("diff", "--no-ext-diff", "HEAD");
  return head.trim() + (changes.trim() && `-dirty-${hash("sha1", changes).slice(0, 8)}`);
}
