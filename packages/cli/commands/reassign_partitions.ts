// odradek reassign-partitions: moves replicas of partitions to other brokers
// (kafka-reassign-partitions).

import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { failureText } from "../failure_text.ts";
import { addAllowUnknownFlag } from "../flags/allow_unknown.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { byteCount, milliseconds } from "../flags/units.ts";
import { addVerbs, type Verbs } from "../grammar/verbs.ts";
import { cancel } from "../reassign/cancel.ts";
import { failed } from "../reassign/current.ts";
import { execute } from "../reassign/execute.ts";
import {
  type Action,
  actionOf,
  flagsOf,
  type ReassignContext,
  type ReassignFlags,
} from "../reassign/flags.ts";
import { generate } from "../reassign/generate.ts";
import { list } from "../reassign/list.ts";
import { findUnresponsive } from "../reassign/unresponsive.ts";
import { verify } from "../reassign/verify.ts";
import type { Terminal } from "../terminal.ts";

const ACTIONS: Readonly<Record<Action, (context: ReassignContext) => Promise<void>>> = {
  generate,
  execute,
  verify,
  cancel,
  list,
};

const PLAN = {
  usage: "<file>",
  help: "the plan that generate proposes; - is stdin",
  flag: "--reassignment-json-file",
};

const VERBS: Verbs = {
  generate: { help: "propose a plan without executing it", flags: flagsOf("generate") },
  execute: { help: "start the reassignment of a plan", names: PLAN, flags: flagsOf("execute") },
  verify: {
    help: "show reassignment status; remove throttles once complete",
    names: PLAN,
    flags: flagsOf("verify"),
  },
  cancel: { help: "cancel a reassignment", names: PLAN, flags: flagsOf("cancel") },
  list: { help: "list reassignments in progress" },
};

export const reassignPartitions: CliCommand = {
  name: "reassign-partitions",
  hasProgress: true,
  examples: [
    "odradek reassign-partitions generate --broker-list 1,2,3,4 --json > plan.json",
    "odradek reassign-partitions execute plan.json --wait",
  ],
  describe(program, terminal) {
    addConnectionFlags(program, { withController: true, withBrokerList: false });
    program
      .option("--broker-list <1,2,…>", "the target brokers")
      .option("--topics-to-move-json-file <file>", '{"topics":[{"topic":"t"}]}; ' +
        "all topics if absent")
      .option("--disable-rack-aware", "ignore broker racks")
      .option("--reassignment-json-file <file>", "the plan that generate proposes; - is stdin")
      .option("--additional", "allow while another reassignment is in progress")
      .option(
        "--disallow-replication-factor-change",
        "reject replication factor changes",
      )
      .option("--wait", "wait for completion")
      .option("--timeout <ms>", "maximum wait for log directories (default: 10s)", milliseconds)
      .option("--preserve-throttles", "do not change throttles")
      .option(
        "--throttle <bytes>",
        "replication limit per broker, in bytes/s",
        byteCount,
      )
      .option(
        "--replica-alter-log-dirs-throttle <bytes>",
        "limit per broker for moves between log directories, in bytes/s",
        byteCount,
      );
    addAllowUnknownFlag(program).option("--json", "output as JSON");
    addVerbs(program, VERBS, (flags: ReassignFlags) => run(flags, terminal));
  },
};

async function run(flags: ReassignFlags, terminal: Terminal): Promise<void> {
  const action = actionOf(flags);
  const { brokerList: _, ...others } = flags;
  const { cluster } = await connection({ ...others }, { terminal });
  await using __ = cluster;
  try {
    let probe: Promise<number[]> | undefined;
    const unresponsive = () => (probe ??= findUnresponsive(cluster));
    await ACTIONS[action]({ cluster, admin: cluster.admin, unresponsive, flags, terminal });
  } catch (error) {
    throw error instanceof Failure ? error : failed(failureText(error));
  }
}
