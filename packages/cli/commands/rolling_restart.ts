// odradek rolling-restart: restarts the nodes one at a time with the operator's command.

import { RollingRestart } from "@odradek/operations/restart/execute";
import { planRestart } from "@odradek/operations/restart/plan";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import { positiveInteger } from "../balance/flags.ts";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addAllowUnknownFlag } from "../flags/allow_unknown.ts";
import { withUnits } from "../flags/units.ts";
import { nodeIdList } from "../flags/values.ts";
import { commandFor, runNodeCommand } from "../operations/node_command.ts";
import {
  addOperationFlags,
  type OperationFlags,
  runOperation,
} from "../operations/run_operation.ts";
import type { Terminal } from "../terminal.ts";

interface RestartFlags extends OperationFlags {
  readonly run: string;
  readonly nodes?: readonly number[];
  readonly allowDowntime?: boolean;
  readonly allowAuthenticationErrors?: boolean;
  readonly allowUnknown?: boolean;
  readonly timeout: number;
}

const TIMEOUT_S = 1800;
const timeout = withUnits("seconds", positiveInteger);

export const rollingRestart: CliCommand = {
  name: "rolling-restart",
  hasProgress: true,
  examples: ["odradek rolling-restart --run ./restart-node-{id}.sh --execute"],
  describe(program, terminal) {
    addAllowUnknownFlag(addOperationFlags(program))
      .requiredOption("--run <command>", "shell command that restarts node {id} on {host}")
      .option("--nodes <id,…>", "restart only these nodes (default: all that are up)", nodeIdList)
      .option("--allow-downtime", "accept outages caused by too few replicas or voters")
      .option("--allow-authentication-errors", "accept listeners that cannot authenticate clients")
      .option("--timeout <seconds>", "limit of each wait for a node", timeout, TIMEOUT_S)
      .action((flags: RestartFlags) => restartNodes(flags, terminal));
  },
};

async function restartNodes(flags: RestartFlags, terminal: Terminal): Promise<void> {
  const { run: template, allowDowntime, allowAuthenticationErrors, allowUnknown, timeout } = flags;
  let roll: RollingRestart | undefined;
  const resumeHint = (): string => {
    const remaining = roll?.remaining;
    if (remaining === undefined) return "No node was restarted.";
    return remaining.length > 0
      ? `To resume, run the command again with --nodes ${remaining.join(",")}`
      : "All nodes were restarted; odradek leader-election restores the preferred leaders.";
  };
  await runOperation(flags, terminal, {
    async plan({ cluster, signal }) {
      const plan = planRestart(await readSnapshot(cluster, { withSizes: false, signal }), flags);
      const commands = plan.nodes.map((node) => commandFor(template, node));
      if (new Set(commands).size < commands.length) {
        const remedy = template.includes("{host}")
          ? "they share a host, so use {id} in it"
          : "use {id} or {host} in it";
        throw new Failure(`--run is the same command for several nodes: ${remedy}`);
      }
      return { ...plan, steps: plan.steps.map((step, i) => `${step}: ${commands[i]}`) };
    },
    async execute({ nodes }, context) {
      roll = new RollingRestart(context, nodes, {
        restart: (node) => runNodeCommand(commandFor(template, node), context.signal),
        timeoutMs: 1000 * timeout,
        allowDowntime,
        allowAuthenticationErrors,
        allowUnknown,
      });
      try {
        return await roll.run();
      } catch (error) {
        if (!context.signal.aborted) context.report({ type: "warning", message: resumeHint() });
        throw error;
      }
    },
    resumeHint,
  });
}
