// The flags of `start`. What a node is made of is loaded only when one is started.

import type { CliCommand } from "./command.ts";
import { Failure } from "./failure.ts";
import { gather } from "./flags/values.ts";
import { runNode } from "./run_node.ts";
import type { Terminal } from "./terminal.ts";

interface StartFlags {
  readonly override?: string[];
  readonly cluster?: string;
  readonly port?: string;
  readonly dir?: string;
  readonly restart?: boolean;
}

export const startCommand: CliCommand = {
  name: "start",
  hasProgress: true,
  examples: [
    "odradek start",
    "odradek start server.properties",
    "odradek start --cluster 3 --dir ./cluster",
  ],
  describe(program, terminal) {
    program.argument("[properties]", "configuration file; the default is a single-node cluster");
    program.option("--override <key=value>", "override a configuration key", gather)
      .option("--cluster <nodes>", "run a local cluster of this many nodes")
      .option("--port <port>", "with --cluster: port of the first broker (default: 9092)")
      .option("--dir <folder>", "with --cluster: data directory (default: ./cluster)")
      .option("--restart", "with --cluster: restart nodes that exit");
    program.action(async (properties: string | undefined, flags: StartFlags) => {
      terminal.outliveReader();
      if (flags.cluster !== undefined) return await runCluster(properties, flags, terminal);
      refuseClusterFlags(flags);
      const exitCode = await runNode(properties, flags.override ?? [], terminal);
      if (exitCode !== 0) throw new Failure("The node did not shut down cleanly", { exitCode });
    });
  },
};

async function runCluster(
  properties: string | undefined,
  flags: StartFlags,
  terminal: Terminal,
): Promise<void> {
  if (properties !== undefined) {
    throw new Failure(
      `--cluster generates a server.properties for each node: omit "${properties}"`,
    );
  }
  const { startCluster } = await import("./commands/start_cluster.ts");
  await startCluster({ ...flags, cluster: flags.cluster ?? "" }, terminal);
}

function refuseClusterFlags({ port, dir, restart }: StartFlags): void {
  const given = [["--port", port], ["--dir", dir], ["--restart", restart]] as const;
  const [flag] = given.find(([, value]) => value !== undefined) ?? [];
  if (flag === undefined) return;
  const place = "--override listeners=PLAINTEXT://127.0.0.1:9092 --override log.dirs=./data";
  throw new Failure(`${flag} requires --cluster; for a single node use ${place}`);
}
