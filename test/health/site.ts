// A secured cluster with a console, in which a scenario plants its states.

import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { type Cluster, connect } from "@odradek/client";
import * as assert from "uvu/assert";
import { formatCluster, type TestCluster } from "../harness/cluster.ts";
import type { ClusterOptions } from "../harness/layout.ts";
import { USERS } from "../harness/security.ts";
import { eventually } from "../harness/wait.ts";

/** The node that the tools connect to. It has the console. */
export const SERVING = 1;

export class Site extends AsyncDisposableStack {
  readonly nodes: TestCluster;
  /** The user that runs the tools. */
  user: keyof typeof USERS = "admin";
  servers: string;

  private constructor(nodes: TestCluster) {
    super();
    this.nodes = this.use(nodes);
    this.servers = nodes.addressOf(SERVING, "SASL_PLAINTEXT");
  }

  /** The nodes are not started yet. */
  static async format(options: ClusterOptions): Promise<Site> {
    const config = [
      ...["odradek.reactors=1", "group.initial.rebalance.delay.ms=0"],
      ...["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"],
      ...(options.config ?? []),
    ];
    const nodes = await formatCluster({ ...options, isSecure: true, config });
    nodes.addConfig(SERVING, [
      "odradek.console.listener=127.0.0.1:0",
      "odradek.console.security.listener=SASL_PLAINTEXT",
    ]);
    return new Site(nodes);
  }

  /** Runs a command as `user`. */
  command(line: string): Promise<CommandResult> {
    const jaas =
      "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required " +
      `username="${this.user}" password="${USERS[this.user]}";`;
    const properties = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", jaas];
    const flags = properties.flatMap((one) => ["--command-property", one]);
    return odradek(...line.split(" "), "--bootstrap-server", this.servers, ...flags);
  }

  /** Repeats a command until it succeeds. */
  async succeed(line: string): Promise<void> {
    await eventually(async () => {
      const { status, output, errors } = await this.command(line);
      assert.is(status, 0, `${line}: ${output}${errors}`);
    }, 60_000);
  }

  /** A super user's connection, which closes with the site. */
  connect(clientId = "scenario"): Cluster {
    const cluster = connect(this.nodes.addressOf(SERVING), {
      clientId,
      onWarning: () => undefined,
    });
    return this.adopt(cluster, () => cluster.destroy());
  }

  /** Repeats an action, which may fail, until the site closes. */
  repeat(action: () => Promise<unknown>): void {
    const timer = setInterval(() => action().catch(() => undefined), 1000);
    this.defer(() => clearInterval(timer));
  }
}

interface CommandResult {
  readonly status: number;
  readonly output: string;
  readonly errors: string;
}

export async function odradek(...args: string[]): Promise<CommandResult> {
  const terminal = new MemoryTerminal();
  const status = await run(args, terminal);
  return { status, output: terminal.output, errors: terminal.remarks.join("\n") };
}
