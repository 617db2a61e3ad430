// odradek client-metrics: manages the subscriptions to metrics that clients push
// (kafka-client-metrics), and shows the pushed values.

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
import { withUnits } from "../flags/units.ts";
import { gather } from "../flags/values.ts";
import { optionOf } from "../grammar/names.ts";
import { addVerbs, type Verbs } from "../grammar/verbs.ts";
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

const interval = withUnits("milliseconds", String);
const SUBSCRIPTION = { usage: "<name>", help: "a subscription", flag: "--name" };

const VERBS: Verbs = {
  alter: {
    help: "create or change a subscription",
    names: { ...SUBSCRIPTION, alternatives: ["--generate-name"] },
    flags: ["--generate-name", "--metrics", "--interval", "--match"],
  },
  delete: { help: "delete a subscription", names: SUBSCRIPTION },
  describe: { help: "show one subscription, or all", names: { ...SUBSCRIPTION, usage: "[name]" } },
  list: { help: "list the subscriptions" },
  clients: {
    help: "list the clients that push metrics, or show the values of one",
    names: { usage: "[instance]", help: "the id of a client instance", flag: "--instance" },
  },
};

export const clientMetrics: CliCommand = {
  name: "client-metrics",
  examples: [
    "odradek client-metrics alter all --metrics '*' --interval 30000",
    "odradek client-metrics clients",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--name <name>", "name of the subscription")
      .option("--generate-name", "use a random UUID as the name")
      .option("--metrics <prefix,…>", "prefixes of metric names; '*' for all", gather)
      .option("--interval <ms>", "push interval (default: 300000); '' resets it", interval)
      .option("--match <key=regex,…>", "only some clients, such as client_id=shop-.*", gather)
      .option("--instance <id>", "show the values of this client instance")
      .option("--json", "output as JSON");
    addVerbs(program, VERBS, (flags: ClientMetricsFlags) => run(flags, terminal));
    const settings = ["generateName", "interval", "match", "metrics"];
    optionOf(program, "--alter").conflicts("instance");
    optionOf(program, "--delete").conflicts([...settings, "instance"]);
    optionOf(program, "--describe").conflicts([...settings, "instance"]);
    optionOf(program, "--list").conflicts([...settings, "name", "instance"]);
    optionOf(program, "--clients").conflicts([...settings, "name"]);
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
