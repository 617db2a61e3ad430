// odradek backup create|list|verify|hold|delete|repair: manages the backup points of a cluster.

import { positiveInteger } from "../balance/flags.ts";
import type { CliCommand } from "../command.ts";
import { addBucketFlags } from "../flags/bucket.ts";
import { addConnectionFlags } from "../flags/connection.ts";
import { withUnits } from "../flags/units.ts";
import { integer } from "../flags/values.ts";
import { addVerbNames } from "../grammar/names.ts";
import { addOperationFlags, addPlanFlags } from "../operations/run_operation.ts";
import type { CatalogFlags } from "./backup/catalog.ts";
import {
  type CreateFlags,
  createPoint,
  type DeleteFlags,
  deletePoint,
  type HoldFlags,
  holdPoint,
} from "./backup/change.ts";
import { checkPoint, listPoints, type VerifyFlags } from "./backup/inspect.ts";
import { type BackupRepairFlags, repairCatalog } from "./backup/repair.ts";
import { listTopic } from "./backup/topic_history.ts";

export const backup: CliCommand = {
  name: "backup",
  hasProgress: true,
  examples: [
    "odradek backup create",
    "odradek backup verify --records --config server.properties",
    "odradek backup delete 12 --execute",
  ],
  describe(program, terminal) {
    const verb = (name: string, description: string) => {
      const command = program.command(name).description(description);
      addConnectionFlags(command);
      return command.option("--json", "output as JSON");
    };
    verb("create", "take a backup, and wait until it is complete")
      .option("--full", "upload everything again, instead of only the changes")
      .option(
        "--timeout <seconds>",
        "exit if an error blocks it for this long",
        withUnits("seconds", positiveInteger),
        600,
      )
      .action((flags: CreateFlags) => createPoint(flags, terminal));
    addBucketFlags(verb("list", "list the backups; with --config, without a cluster"))
      .option("--topic <name>", "show what each point has of this topic; needs the bucket's keys")
      .action(({ topic, ...flags }: CatalogFlags & { readonly topic?: string }) =>
        topic === undefined ? listPoints(flags, terminal) : listTopic(topic, flags, terminal),
      );
    addBucketFlags(verb("verify", "check a backup's objects; exits with 1 if any is damaged"))
      .option("--point <id>", "the backup point (default: the newest)", integer)
      .option("--records", "also download every segment and verify its checksums")
      .option("--without-secrets", "with --config: do not check odradek.backup.secret")
      .action((flags: VerifyFlags) => checkPoint(flags, terminal));
    verb("hold", "keep a backup from expiring and from being deleted")
      .option("--point <id>", "the backup point", integer)
      .option("--release", "end the hold; the point may then expire at once")
      .option("--recovered", "with --release: end the holds that odradek backup repair has set")
      .action((flags: HoldFlags) => holdPoint(flags, terminal));
    addOperationFlags(program.command("delete"))
      .description("delete a backup, or cancel one in progress")
      .requiredOption("--point <id>", "the backup point", integer)
      .action((flags: DeleteFlags) => deletePoint(flags, terminal));
    addBucketFlags(addPlanFlags(program.command("repair")))
      .description("rebuild a lost, corrupt or outdated catalog of backups")
      .action((flags: BackupRepairFlags) => repairCatalog(flags, terminal));
    addVerbNames(program, "--point");
  },
};
