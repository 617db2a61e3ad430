// odradek maintenance on|off|status: keeps partition leadership off a broker.

import { leaderCounts } from "@odradek/operations/maintenance/leaders";
import {
  executeMaintenance,
  readMaintenancePlan,
} from "@odradek/operations/maintenance/maintenance";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import type { CliCommand } from "../command.ts";
import { addAllowUnknownFlag } from "../flags/allow_unknown.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { nodeIdArgument } from "../flags/values.ts";
import { printTable } from "../groups/table.ts";
import {
  addOperationFlags,
  type OperationFlags,
  runOperation,
} from "../operations/run_operation.ts";
import { warnOfUnknown } from "../operations/unknown.ts";
import type { Terminal } from "../terminal.ts";

interface MaintenanceFlags extends OperationFlags {
  readonly allowUnknown?: boolean;
  readonly force?: boolean;
}

export const maintenance: CliCommand = {
  name: "maintenance",
  hasProgress: true,
  examples: ["odradek maintenance on 2 --execute", "odradek maintenance off 2 --execute"],
  describe(program, terminal) {
    const verb = (name: "on" | "off", description: string) =>
      addOperationFlags(program.command(name).description(description))
        .argument("<id>", "the broker id", nodeIdArgument)
        .action((id: number, flags: MaintenanceFlags) => {
          const { force, allowUnknown } = flags;
          const request = { id, isOn: name === "on", force, allowUnknown };
          return runOperation(flags, terminal, {
            plan: (context) => readMaintenancePlan(context, request),
            execute: (plan, context) => executeMaintenance(context, plan),
          });
        });
    addAllowUnknownFlag(verb("on", "move leadership off a broker and keep it off")).option(
      "--force",
      "continue although the broker cannot stop, or another is in maintenance",
    );
    verb("off", "let a broker lead again");
    const status = program.command("status").description("list the brokers and their leaders");
    addConnectionFlags(status);
    status
      .option("--json", "output as JSON")
      .action((flags: OperationFlags) => showStatus(flags, terminal));
  },
};

async function showStatus(flags: OperationFlags, terminal: Terminal): Promise<void> {
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  const snapshot = await readSnapshot(cluster, { withSizes: false });
  const counts = leaderCounts(snapshot);
  const brokers = snapshot.brokers.map(({ id, state, isInMaintenance }) => {
    return { id, state, isInMaintenance, leaders: counts[id] ?? 0 };
  });
  const { unknown = [] } = snapshot;
  warnOfUnknown(unknown, terminal);
  if (flags.json === true) return terminal.print(JSON.stringify({ brokers, unknown }));
  const columns = ["BROKER", "STATE", "MAINTENANCE", "LEADERS"].map((title) => {
    return { title, width: title.length, isRagged: title === "LEADERS" };
  });
  const rows = brokers.map(({ id, state, isInMaintenance, leaders }) => [
    id,
    state === "live" ? state : ({ value: state, look: "bad" } as const),
    isInMaintenance ? ({ value: "on", look: "warning" } as const) : "off",
    leaders,
  ]);
  printTable(terminal, columns, rows);
}
