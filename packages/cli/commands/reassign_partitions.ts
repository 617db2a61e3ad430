// odradek reassign-partitions: moves replicas of partitions to other brokers
// (kafka-reassign-partitions).

import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { failureText } from "../failure_text.ts";
import { addAllowUnknownFlag } from "../flags/allow_unknown.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { integer } from "../flags/values.ts";
import { cancel } from "../reassign/cancel.ts";
import { failed } from "../reassign/current.ts";
import { execute } from "../reassign/execute.ts";
import {
  type Action,
  actionOf,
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

export const reassignPartitions: CliCommand = {
  name: "reassign-partitions",
  hasProgress: true,
  examples: [
    "odradek reassign-partitions --generate --broker-list 1,2,3,4 --json > plan.json",
    "odradek reassign-partitions --execute --reassignment-json-file plan.json --wait",
  ],
  describe(program, terminal) {
    addConnectionFlags(program, { withController: true, withBrokerList: false });
    program
      .option("--generate", "propose a reassignment plan without executing it")
      .option("--execute", "start the reassignment in a plan file")
      .option("--verify", "show reassignment status; remove throttles once complete")
      .option("--cancel", "cancel a reassignment")
      .option("--list", "list reassignments in progress")
      .option("--broker-list <1,2,…>", "with --generate: the target brokers")
      .option("--topics-to-move-json-file <file>", 'with --generate: {"topics":[{"topic":"t"}]}; ' +
        "all topics if absent")
      .option("--disable-rack-aware", "with --generate: ignore broker racks")
      .option("--reassignment-json-file <file>", "the plan that --generate proposes; - is stdin")
      .option("--additional", "with --execute: allow while another reassignment is in progress")
      .option(
        "--disallow-replication-factor-change",
        "with --execute: reject replication factor changes",
      )
      .option("--wait", "with --execute or --verify: wait for completion")
      .option("--timeout <ms>", "how long to wait for log directories (default: 10000)", integer)
      .option("--preserve-throttles", "do not change throttles")
      .option(
        "--throttle <bytes>",
        "with --execute: replication limit per broker, in bytes/s",
        integer,
      )
      .option(
        "--replica-alter-log-dirs-throttle <bytes>",
        "with --execute: limit per broker for moves between log directories, in bytes/s",
        integer,
      );
    addAllowUnknownFlag(program)
      .option("--json", "output as JSON")
      .action((flags: ReassignFlags) => run(flags, terminal));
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
