// The subcommands of odradek mirror that turn local topics into mirrors, or clean up after that.

import { abortSwitch } from "@odradek/operations/mirroring/switch/abort";
import { planUnfence, unfence } from "@odradek/operations/mirroring/switch/fences";
import { planAbort, planReversal } from "@odradek/operations/mirroring/switch/plan";
import { planReplay, replay } from "@odradek/operations/mirroring/switch/replay";
import {
  planResync,
  resync,
  type ResyncRequest,
} from "@odradek/operations/mirroring/switch/resync";
import { DRAIN_TIMEOUT_MS, reverseLink } from "@odradek/operations/mirroring/switch/reverse";
import type { ReversalRequest } from "@odradek/operations/mirroring/switch/state";
import type { Command } from "commander";
import { Failure } from "../../failure.ts";
import { ALLOW_ACCESS } from "../../flags/access.ts";
import { connection } from "../../flags/connection.ts";
import { milliseconds } from "../../flags/units.ts";
import { gather } from "../../flags/values.ts";
import {
  addOperationFlags,
  type OperationFlags,
  runOperation,
} from "../../operations/run_operation.ts";
import type { Terminal } from "../../terminal.ts";
import { ALLOW_DATA_LOSS, type LinkFlags, single } from "./flags.ts";

interface ReverseFlags extends OperationFlags, Omit<ReversalRequest, "source"> {
  readonly sourceBootstrapServer?: string;
  readonly sourceCommandConfig?: string;
  readonly sourceProfile?: string;
  readonly abort?: boolean;
}

export function addSwitchCommands(program: Command, terminal: Terminal): void {
  const planned = (name: string, description: string): Command =>
    addOperationFlags(program.command(name).description(description));
  planned("reverse", "make this cluster the primary, and the link's source its mirror")
    .requiredOption("--link <name>", "this cluster's link to the old primary")
    .option("--source-bootstrap-server <host:port,…>", "brokers of the old primary")
    .option("--source-command-config <file>", "file with your client properties for it")
    .option("--source-profile <profile>", "a saved profile of the old primary")
    .option("--source-link <name>", "its link to this cluster (default: as --link)")
    .option("--save-diverged", "move records that only the old primary has to new topics")
    .option(...ALLOW_DATA_LOSS)
    .option("--allow-lockout", "proceed although clients would lose access")
    .option(...ALLOW_ACCESS)
    .option(
      "--timeout-ms <ms>",
      "lift the fence if the mirror is not complete by then",
      milliseconds,
      DRAIN_TIMEOUT_MS,
    )
    .option("--abort", "lift the fence of an interrupted switch")
    .action((flags) => reverse(flags, terminal));
  planned("unfence", "lift the fence of a switch without the other cluster")
    .option("--topic <name>", "only this topic; repeatable (default: all)", gather)
    .option("--allow-data-loss", "proceed although both clusters may then accept writes")
    .action((flags) =>
      runOperation(flags, terminal, {
        plan: (context) => planUnfence(context, flags),
        execute: (plan, context) => unfence(context, plan),
      }),
    );
  planned("replay", "append the records that reverse has saved to their topic")
    .requiredOption("--topic <name>", "the topic with the saved records", single)
    .option("--allow-data-loss", "also to a compacted topic, whose newer values they replace")
    .action((flags) =>
      runOperation(flags, terminal, {
        plan: (context) => planReplay(context, flags.topic, flags),
        execute: (plan, context) => replay(context, plan),
      }),
    );
}

export function resyncTopic(flags: LinkFlags & ResyncRequest, terminal: Terminal): Promise<void> {
  return runOperation(flags, terminal, {
    plan: (context) => planResync(context, flags.link, flags),
    execute: (plan, context) => resync(context, plan),
    resumeHint: "odradek mirror status shows whether the topic was replaced.",
    keepsFailure: true,
  });
}

async function reverse(flags: ReverseFlags, terminal: Terminal): Promise<void> {
  const {
    sourceBootstrapServer: bootstrapServer,
    sourceCommandConfig: commandConfig,
    sourceProfile: profile,
  } = flags;
  if ((bootstrapServer === undefined) === (profile === undefined)) {
    throw new Failure(
      "Name the old primary with either --source-bootstrap-server or --source-profile",
    );
  }
  await using source = (await connection({ bootstrapServer, commandConfig, profile }, { terminal }))
    .cluster;
  const request = { ...flags, source };
  if (flags.abort === true) {
    return await runOperation(flags, terminal, {
      plan: (context) => planAbort(context, request),
      execute: ({ topics }, context) => abortSwitch(context, request, topics),
    });
  }
  await runOperation(flags, terminal, {
    plan: (context) => planReversal(context, request),
    execute: (_, context) => reverseLink(context, request),
    resumeHint: "Producers may be fenced: run the same command again to resume, or add --abort.",
  });
}
