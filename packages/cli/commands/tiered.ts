// odradek tiered status|verify: shows the uploads of tiered topics, and checks their objects.

import type { CliCommand } from "../command.ts";
import { addConnectionFlags } from "../flags/connection.ts";
import { showTieredStatus, type TieredFlags } from "./tiered/status.ts";
import { type TieredVerifyFlags, verifyTiered } from "./tiered/verify.ts";

export const tiered: CliCommand = {
  name: "tiered",
  hasProgress: true,
  examples: ["odradek tiered status --topic orders", "odradek tiered verify --records"],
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
  },
};
