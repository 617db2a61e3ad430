// odradek quorum recover: rebuilds the quorum from the metadata log of a stopped controller.

import { resolve } from "node:path";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { requirePosix } from "@odradek/native/posix";
import type { Logger } from "@odradek/network";
import type { RecoveryPlan } from "@odradek/node/recovery/quorum_recovery";
import type { Command } from "commander";
import { gather, nodeIdList } from "../../flags/values.ts";
import { addPlanFlags, type OperationFlags, runPlanned } from "../../operations/run_operation.ts";
import type { Terminal } from "../../terminal.ts";

interface RecoverFlags extends OperationFlags {
  readonly config?: string;
  readonly override?: readonly string[];
  readonly intactBrokers?: readonly number[];
}

export function describeRecover(command: Command, terminal: Terminal): void {
  addPlanFlags(command)
    .option("-c, --config <file>", "the node's server.properties (default: as for start)")
    .option("--override <key=value>", "override a configuration key", gather)
    .option("--intact-brokers <id,…>", "other voters that still have their partitions", nodeIdList)
    .action((flags: RecoverFlags) => recover(flags, terminal));
}

async function recover(flags: RecoverFlags, terminal: Terminal): Promise<void> {
  requirePosix("quorum recover");
  // The other verbs do not need the modules of a node.
  const { systemPorts } = await import("@odradek/node/ports");
  const { QuorumRecovery } = await import("@odradek/node/recovery/quorum_recovery");
  const { readSources } = await import("../../flags/node_sources.ts");
  const { node: configured } = readNodeConfig(
    await readSources(flags.config, flags.override ?? []),
  );
  const node = { ...configured, metadataLogDir: resolve(configured.metadataLogDir) };
  await using resources = new AsyncDisposableStack();
  let recovery: Awaited<ReturnType<typeof QuorumRecovery.open>>;
  await runPlanned(
    {},
    { flags, terminal },
    {
      async plan() {
        const { intactBrokers } = flags;
        const options = { ...systemPorts(), logger: warningLogger(terminal), intactBrokers };
        recovery = resources.use(await QuorumRecovery.open(node, options));
        return await recovery.plan();
      },
      printDetails,
      async execute({ nodeId, isDynamic }, { report, signal }) {
        signal.throwIfAborted();
        const end = await recovery.execute();
        const rejoin = isDynamic
          ? "They rejoin with controller.quorum.auto.join.enable, or by quorum add-controller"
          : "They elect this node";
        const message =
          `Recovered the metadata log in epoch ${end.epoch}. Start node ${nodeId}, then the ` +
          `other controllers without their __cluster_metadata-0. ${rejoin}.`;
        report({ type: "step", message });
        return end;
      },
    },
  );
}

function printDetails(plan: RecoveryPlan, terminal: Terminal): void {
  const { nodeId, clusterId, epoch, endOffset, voters, isDynamic, topics } = plan;
  terminal.print(`Node:         ${nodeId} of cluster ${clusterId}`);
  terminal.print(`Metadata log: ends in epoch ${epoch} at offset ${endOffset}; topics: ${topics}`);
  terminal.print(`Voters:       ${voters.join(", ")} (${isDynamic ? "dynamic" : "static"} quorum)`);
}

function warningLogger(terminal: Terminal): Logger {
  const warn = (...parts: unknown[]): void => terminal.remark(`${parts.at(-1)}`, "warning");
  const ignore = (): void => undefined;
  return { trace: ignore, debug: ignore, info: ignore, warn, error: warn };
}
