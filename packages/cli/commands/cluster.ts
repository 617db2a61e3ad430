// odradek cluster: the cluster's id, its brokers, and brokers that will not come back
// (kafka-cluster).

import { Admin } from "@odradek/client";
import { Option } from "commander";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addAllowUnknownFlag } from "../flags/allow_unknown.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { integer } from "../flags/values.ts";
import { addVerbNames } from "../grammar/names.ts";
import { type Cell, printTable, type TableRow } from "../groups/table.ts";
import type { Terminal } from "../terminal.ts";
import { showApiVersions } from "./api_versions.ts";
import { checkUnknown, unregister, type UnregisterFlags } from "./cluster/unregister.ts";

interface ClusterFlags extends UnregisterFlags {
  /** The old spelling of --command-config. */
  readonly config?: string;
  readonly includeFencedBrokers?: boolean;
  readonly bootstrapController?: string;
}

type Verb = (admin: Admin, flags: ClusterFlags, terminal: Terminal) => Promise<void>;

export const cluster: CliCommand = {
  name: "cluster",
  describe(program, terminal) {
    const verb = (name: string, summary: string, carryOut: Verb) => {
      const command = program.command(name).description(summary);
      addConnectionFlags(command, { withController: true, withShortFlags: true });
      command.addOption(new Option("--config <file>").conflicts("commandConfig").hideHelp());
      command.action((flags: ClusterFlags) => run(flags, terminal, carryOut));
      return command;
    };
    verb("cluster-id", "show the cluster id", showId)
      .option("--json", "output as JSON");
    addAllowUnknownFlag(verb("unregister", "unregister a permanently removed broker", unregister))
      .requiredOption("-i, --id <node>", "the broker id", integer)
      .option("--force", "unregister it although it has the last replica of a partition")
      .option("--json", "output as JSON");
    verb("unregister-controller", "unregister a removed controller", unregisterController)
      .requiredOption("-i, --id <node>", "the controller id", integer)
      .option("--json", "output as JSON");
    verb("list-endpoints", "list the brokers and their endpoints", listEndpoints)
      .option("--include-fenced-brokers", "include fenced brokers")
      .option("--json", "output as JSON");
    verb("api-versions", "show the API versions that each node supports", showApiVersions)
      .option("--json", "output as JSON");
    addVerbNames(program, "--id");
  },
};

async function run(flags: ClusterFlags, terminal: Terminal, carryOut: Verb): Promise<void> {
  const { cluster: reached } = await connection(
    { commandConfig: flags.config, ...flags },
    { terminal },
  );
  await using _ = reached;
  if (carryOut === unregister) await checkUnknown(reached, flags, terminal);
  await carryOut(new Admin(reached), flags, terminal);
}

const showId: Verb = async (admin, { json }, terminal) => {
  const { clusterId } = await admin.describeCluster();
  if (json === true) return terminal.print(JSON.stringify({ clusterId }));
  const none = "No cluster ID found. The Kafka version is probably too old.";
  terminal.print(clusterId === null ? none : `Cluster ID: ${clusterId}`);
};

const unregisterController: Verb = async (admin, { id = -1, json }, terminal) => {
  await admin.unregisterController(id);
  if (json === true) terminal.print(JSON.stringify({ unregistered: id }));
  else terminal.print(`Controller ${id} is no longer registered.`);
};

const listEndpoints: Verb = async (admin, flags, terminal) => {
  const includeFenced = flags.includeFencedBrokers === true;
  const ofControllers = flags.bootstrapController !== undefined;
  if (ofControllers && includeFenced) {
    const why = "The option --include-fenced-brokers is only supported with --bootstrap-server";
    throw new Failure(why);
  }
  const { nodes } = await admin.describeCluster({ includeFenced });
  const endpointType = ofControllers ? "controller" : "broker";
  const sorted = [...nodes].sort((a, b) => a.id - b.id);
  if (flags.json === true) {
    return terminal.print(JSON.stringify({
      endpoints: sorted.map((node) => ({ ...node, endpointType })),
    }));
  }
  // Host and rack are as wide as the longest.
  const hasRack = sorted.some(({ rack }) => rack !== null);
  const columns = [
    { title: "ID", width: 10 },
    { title: "HOST", width: 4 },
    { title: "PORT", width: 10 },
    { title: "RACK", width: hasRack ? 4 : 10 },
    // Kafka's controllers have none.
    ...(ofControllers ? [] : [{ title: "STATE", width: 10 }]),
    { title: "ENDPOINT_TYPE", width: 15 },
  ];
  printTable(
    terminal,
    columns,
    sorted.map(({ id, host, port, rack, isFenced }): TableRow => [
      id,
      host,
      port,
      rack ?? "null",
      ...(ofControllers ? [] : [stateCell(isFenced)]),
      endpointType,
    ]),
  );
};

function stateCell(isFenced: boolean): Cell {
  return isFenced ? { value: "fenced", look: "warning" } : "unfenced";
}
