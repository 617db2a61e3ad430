// odradek decommission: removes a node, running or dead, from the cluster.

import { executeCancel, readCancelPlan } from "@odradek/operations/decommission/cancel";
import { executeDecommission } from "@odradek/operations/decommission/execute";
import {
  checkedDecommissionPlan,
  type DecommissionPlan,
} from "@odradek/operations/decommission/plan";
import { OperationCancelled } from "@odradek/operations/intent";
import { type ClusterNode, clusterNodes } from "@odradek/operations/restart/plan";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import { sizeText } from "@odradek/operations/texts";
import { Option } from "commander";
import { addMoveFlags, type MoveFlags, moveOptions } from "../balance/flags.ts";
import type { CliCommand } from "../command.ts";
import { addAllowUnknownFlag } from "../flags/allow_unknown.ts";
import { nodeIdArgument } from "../flags/values.ts";
import { printTable } from "../groups/table.ts";
import { commandFor, runNodeCommand } from "../operations/node_command.ts";
import {
  addOperationFlags,
  type OperationFlags,
  runOperation,
} from "../operations/run_operation.ts";
import type { Terminal } from "../terminal.ts";

interface DecommissionFlags extends OperationFlags, MoveFlags {
  readonly force?: boolean;
  readonly allowUnknown?: boolean;
  readonly run?: string;
  readonly cancel?: boolean;
}

export const decommission: CliCommand = {
  name: "decommission",
  hasProgress: true,
  examples: ["odradek decommission 4", "odradek decommission 4 --throttle 100MB --execute"],
  describe(program, terminal) {
    addAllowUnknownFlag(addMoveFlags(addOperationFlags(program)))
      .argument("<id>", "the node id", nodeIdArgument)
      .option("--run <command>", "shell command that stops node {id} on {host} once it is empty")
      .option("--force", "accept the risks that the plan names, such as fewer racks")
      .addOption(
        new Option("--cancel", "cancel its reassignments and uncordon the broker").conflicts("run"),
      )
      .action((id: number, flags: DecommissionFlags) =>
        (flags.cancel === true ? cancel : remove)(id, flags, terminal),
      );
  },
};

function remove(id: number, flags: DecommissionFlags, terminal: Terminal): Promise<void> {
  const { force, allowUnknown, run: template } = flags;
  const request = { id, force, allowUnknown };
  return runOperation(flags, terminal, {
    async plan({ cluster, signal }) {
      const snapshot = await readSnapshot(cluster, { signal });
      const node = clusterNodes(snapshot).find((one) => one.id === id);
      // An unusable command must fail now, not after the replicas have moved.
      if (template !== undefined && node !== undefined) commandFor(template, node);
      return await checkedDecommissionPlan(cluster, snapshot, {
        ...request,
        isPreview: !flags.execute,
      });
    },
    printDetails,
    async execute(_, context) {
      const stop =
        template === undefined
          ? undefined
          : (node: ClusterNode) => runNodeCommand(commandFor(template, node), context.signal);
      try {
        return await executeDecommission(context, { ...request, stop, ...moveOptions(flags) });
      } catch (error) {
        const message =
          `Node ${id} may still be cordoned. Run the command again to resume, or undo it with ` +
          `odradek decommission ${id} --cancel --execute`;
        const isIntended = context.signal.aborted || error instanceof OperationCancelled;
        if (!isIntended) context.report({ type: "warning", message });
        throw error;
      }
    },
    resumeHint:
      "Reassignments in progress continue. Run the command again to resume, or with --cancel.",
  });
}

function cancel(id: number, flags: DecommissionFlags, terminal: Terminal): Promise<void> {
  return runOperation(flags, terminal, {
    plan: (context) => readCancelPlan(context, id),
    execute: (plan, context) => executeCancel(context, plan),
  });
}

/** What each broker receives. */
function printDetails({ moves }: DecommissionPlan, terminal: Terminal): void {
  const copies = moves.flatMap(({ from, to, bytes }) => {
    const added = to.filter((id) => !from.includes(id));
    return added.map((id) => ({ id, bytes: bytes / added.length }));
  });
  if (copies.length === 0) return;
  const rows = [...Map.groupBy(copies, ({ id }) => id)]
    .sort(([a], [b]) => a - b)
    .map(([id, some]) => [
      id,
      some.length,
      sizeText(some.reduce((sum, one) => sum + one.bytes, 0)),
    ]);
  const columns = ["TO BROKER", "REPLICAS", "SIZE"].map((title) => {
    return { title, width: title.length, isRagged: title === "SIZE" };
  });
  printTable(terminal, columns, rows);
}
