// odradek balance: evens out replicas and leaders across racks, brokers and log directories.

import { GOALS, type GoalName } from "@odradek/metadata/balancing/types";
import type { RebalancePlan } from "@odradek/operations/balance/plan";
import {
  executeCancel,
  executeRebalance,
  readCancelPlan,
  readRebalancePlan,
} from "@odradek/operations/balance/rebalance";
import type { OperationContext } from "@odradek/operations/operation";
import { InvalidArgumentError, Option } from "commander";
import { addMoveFlags, type MoveFlags, moveOptions, positiveInteger } from "../balance/flags.ts";
import { printLoads, printMoves } from "../balance/plan_table.ts";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addAllowUnknownFlag } from "../flags/allow_unknown.ts";
import { integer } from "../flags/values.ts";
import {
  addOperationFlags,
  type OperationFlags,
  runOperation,
} from "../operations/run_operation.ts";
import type { Terminal } from "../terminal.ts";
import { selectTopics } from "../topics/select.ts";

interface BalanceFlags extends OperationFlags, MoveFlags {
  readonly topic?: string;
  readonly replicationFactor?: number;
  readonly goals?: readonly GoalName[];
  readonly tolerance?: number;
  readonly maxDiskUsage?: number;
  readonly allowUnknown?: boolean;
  readonly verbose?: boolean;
  readonly cancel?: boolean;
}

const PLANNING = ["topic", "replicationFactor", "goals", "tolerance", "maxDiskUsage"];

export const balance: CliCommand = {
  name: "balance",
  hasProgress: true,
  examples: [
    "odradek balance",
    "odradek balance --throttle 100MB --execute",
    "odradek balance --topic orders --replication-factor 3 --execute",
  ],
  describe(program, terminal) {
    addOperationFlags(program)
      .option("--topic <regex>", "balance only these topics")
      .option("--replication-factor <n>", "change that of the --topic", positiveInteger)
      .option("--goals <list>", `some of ${GOALS.join(",")} (default: all)`, goalList)
      .option("--tolerance <percent>", "allowed deviation from the mean (default: 10)", fraction)
      .option("--max-disk-usage <percent>", "relieve fuller volumes (default: 85)", fraction);
    addAllowUnknownFlag(addMoveFlags(program))
      .option("--verbose", "list every move")
      .addOption(new Option("--cancel", "cancel all moves in progress").conflicts(PLANNING))
      .action((flags: BalanceFlags) => run(flags, terminal));
  },
};

async function run(flags: BalanceFlags, terminal: Terminal): Promise<void> {
  if (flags.cancel === true) {
    return await runOperation(flags, terminal, {
      plan: readCancelPlan,
      execute: (plan, context) => executeCancel(context, plan),
    });
  }
  if (flags.replicationFactor !== undefined && flags.topic === undefined) {
    throw new Failure("--replication-factor requires --topic");
  }
  await runOperation(flags, terminal, {
    plan: (context) => readPlan(context, flags),
    printDetails(plan) {
      printLoads(plan, terminal);
      if (flags.verbose === true) printMoves(plan, terminal);
    },
    execute: (plan, context) => executeRebalance(context, plan, moveOptions(flags)),
    resumeHint:
      "The moves in flight continue. Run the same command again to resume, or " +
      "odradek balance --cancel --execute to cancel them.",
  });
}

async function readPlan(context: OperationContext, flags: BalanceFlags): Promise<RebalancePlan> {
  const { topic, replicationFactor, goals, tolerance, maxDiskUsage, allowUnknown } = flags;
  const { admin } = context.cluster;
  const selected =
    topic === undefined ? undefined : await selectTopics({ admin, flags: { topic } });
  const topics = selected?.map(({ name }) => name);
  const options = { topics, replicationFactor, goals, tolerance, maxDiskUsage };
  return await readRebalancePlan(context, { ...options, allowUnknown, isPreview: !flags.execute });
}

function goalList(text: string): GoalName[] {
  return text.split(",").map((name) => {
    const goal = GOALS.find((one) => one === name.trim());
    if (goal === undefined) throw new InvalidArgumentError(`The goals are ${GOALS.join(", ")}.`);
    return goal;
  });
}

function fraction(text: string): number {
  const percent = integer(text.replace(/%$/, ""));
  if (percent < 1 || percent > 100) throw new InvalidArgumentError("It must be from 1 to 100.");
  return percent / 100;
}
