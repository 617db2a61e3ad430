// odradek mirror: manages the links that copy topics of other clusters, with identical offsets.

import type { Command } from "commander";
import type { CliCommand } from "../command.ts";
import { addConnectionFlags } from "../flags/connection.ts";
import { gather } from "../flags/values.ts";
import { addVerbNames } from "../grammar/names.ts";
import { addOperationFlags } from "../operations/run_operation.ts";
import { createLink, cutOver, deleteLink, setPaused } from "./mirror/change.ts";
import { ALLOW_DATA_LOSS, addSettingFlags, single } from "./mirror/flags.ts";
import { checkLink, printStatus, verifyRecords } from "./mirror/inspect.ts";
import { addSwitchCommands, resyncTopic } from "./mirror/switch.ts";

const LINK = ["--link <name>", "the link, as named in odradek.mirror.links"] as const;

export const mirror: CliCommand = {
  name: "mirror",
  hasProgress: true,
  examples: [
    "odradek mirror create old --topics 'orders.*' --execute",
    "odradek mirror status",
    "odradek mirror promote old --topic orders --execute",
  ],
  describe(program, terminal) {
    const direct = (name: string, description: string) => {
      const command = program.command(name).description(description);
      addConnectionFlags(command);
      return command.option("--json", "output as JSON");
    };
    const planned = (name: string, description: string) =>
      addOperationFlags(program.command(name).description(description));
    const withTopics = (command: Command) =>
      command.option("--topic <name>", "only this topic; repeatable (default: all)", gather);
    addSettingFlags(direct("check", "name missing permissions, and what cannot be copied"))
      .requiredOption(...LINK)
      .action((flags) => checkLink(flags, terminal));
    addSettingFlags(planned("create", "start mirroring, or change the settings of a link"))
      .requiredOption(...LINK)
      .action((flags) => createLink(flags, terminal));
    direct("status", "show lag and halts; exits with 1 unless all links are healthy")
      .option(...LINK)
      .action((flags) => printStatus(flags, terminal));
    withTopics(direct("verify", "compare records with the source's; exits with 1 if any differ"))
      .requiredOption(...LINK)
      .action((flags) => verifyRecords(flags, terminal));
    direct("pause", "stop copying; the topics stay read-only")
      .requiredOption(...LINK)
      .action((flags) => setPaused("pause", flags, terminal));
    direct("resume", "continue copying, and check halted topics again")
      .option(...ALLOW_DATA_LOSS)
      .requiredOption(...LINK)
      .action((flags) => setPaused("resume", flags, terminal));
    withTopics(planned("promote", "make topics writable, if nothing would be lost"))
      .option(...ALLOW_DATA_LOSS)
      .requiredOption(...LINK)
      .action((flags) => cutOver("promote", flags, terminal));
    withTopics(planned("failover", "make topics writable without the source"))
      .option(...ALLOW_DATA_LOSS)
      .requiredOption(...LINK)
      .action((flags) => cutOver("failover", flags, terminal));
    addSwitchCommands(program, terminal);
    planned("resync", "delete a local topic, and mirror it again")
      .requiredOption("--topic <name>", "the topic", single)
      .option("--discard-writes", "also if the source may lack records or group offsets")
      .requiredOption(...LINK)
      .action((flags) => resyncTopic(flags, terminal));
    planned("delete", "delete a link that has no mirrors left")
      .requiredOption(...LINK)
      .action((flags) => deleteLink(flags, terminal));
    addVerbNames(program, "--link");
    addVerbNames(program, "--topic", ["unfence", "replay"]);
  },
};
