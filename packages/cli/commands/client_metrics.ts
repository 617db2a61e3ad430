// odradek client-metrics: manages the subscriptions to metrics that clients push
// (kafka-client-metrics), and shows the pushed values.

import { Option } from "commander";
import { showClients } from "../client_metrics/clients.ts";
import {
  alterSubscription,
  deleteSubscription,
  describeSubscriptions,
  listSubscriptions,
  type SubscriptionFlags,
} from "../client_metrics/subscriptions.ts";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { gather } from "../flags/values.ts";
import type { Terminal } from "../terminal.ts";

const ACTIONS = {
  alter: alterSubscription,
  delete: deleteSubscription,
  describe: describeSubscriptions,
  list: listSubscriptions,
  clients: showClients,
};

type MetricsAction = keyof typeof ACTIONS;
type ClientMetricsFlags = SubscriptionFlags & Partial<Record<MetricsAction, boolean>>;

export const clientMetrics: CliCommand = {
  name: "client-metrics",
  examples: [
    "odradek client-metrics --alter --name all --metrics '*' --interval 30000",
    "odradek client-metrics --clients",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    const settings = ["generateName", "interval", "match", "metrics"];
    const action = (flag: string, help: string, conflicts: string[]): void =>
      void program.addOption(new Option(flag, help).conflicts(conflicts));
    action("--alter", "create or change a subscription", ["instance"]);
    action("--delete", "delete a subscription", [...settings, "instance"]);
    action("--describe", "show one subscription, or all", [...settings, "instance"]);
    action("--list", "list the subscriptions", [...settings, "name", "instance"]);
    action("--clients", "list the clients that push metrics", [...settings, "name"]);
    program
      .option("--name <name>", "name of the subscription")
      .option("--generate-name", "use a random UUID as the name")
      .option("--metrics <prefix,…>", "prefixes of metric names; '*' for all", gather)
      .option("--interval <ms>", "push interval (default: 300000); '' resets it")
      .option("--match <key=regex,…>", "only some clients, such as client_id=shop-.*", gather)
      .option("--instance <id>", "with --clients: show the values of this client instance")
      .option("--json", "output as JSON")
      .action((flags: ClientMetricsFlags) => run(flags, terminal));
  },
};

async function run(flags: ClientMetricsFlags, terminal: Terminal): Promise<void> {
  const [action, ...more] = (Object.keys(ACTIONS) as MetricsAction[]).filter((one) => flags[one]);
  if (action === undefined || more.length > 0) {
    const actions = "--alter, --delete, --describe, --list or --clients";
    throw new Failure(`Command must include exactly one action: ${actions}.`);
  }
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  await ACTIONS[action](cluster, flags, terminal);
}
