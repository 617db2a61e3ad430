// odradek tiered status|verify|repair: shows uploads, checks objects and rebuilds manifests.

import type { CliCommand } from "../command.ts";
import { addConnectionFlags } from "../flags/connection.ts";
import { gather, integer } from "../flags/values.ts";
import { addVerbNames } from "../grammar/names.ts";
import { addPlanFlags } from "../operations/run_operation.ts";
import type { TieredRepairFlags } from "./tiered/repair.ts";
import { showTieredStatus, type TieredFlags } from "./tiered/status.ts";
import { type TieredVerifyFlags, verifyTiered } from "./tiered/verify.ts";

export const tiered: CliCommand = {
  name: "tiered",
  hasProgress: true,
  examples: ["odradek tiered status orders", "odradek tiered verify --records"],
  describe(program, terminal) {
    const verb = (name: string, description: string) => {
      const command = program.command(name).description(description);
      addConnectionFlags(command);
      return command.option("--topic <name>", "only this topic").option("--json", "output as JSON");
    };
    verb("status", "show sizes and upload lag; exits with 1 if uploads are stuck").action(
      (flags: TieredFlags) => showTieredStatus(flags, terminal),
    );
    verb("verify", "check the objects in the store; exits with 1 if any is missing or corrupt")
      .option("--records", "also download every segment and verify its checksums")
      .action((flags: TieredVerifyFlags) => verifyTiered(flags, terminal));
    addPlanFlags(program.command("repair"))
      .description("rebuild a partition's lost or corrupt manifest from its segments")
      .option("-c, --config <file>", "a broker's server.properties (default: as for start)")
      .option("--override <key=value>", "override a configuration key", gather)
      .requiredOption("--prefix <prefix>", "the partition's object keys, up to manifest/")
      .requiredOption("--start-offset <offset>", "the partition's log start offset", integer)
      .action(async (flags: TieredRepairFlags) => {
        const { repairTiered } = await import("./tiered/repair.ts");
        await repairTiered(flags, terminal);
      });
    addVerbNames(program, "--topic");
  },
};
