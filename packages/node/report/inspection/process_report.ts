// Node's own diagnostic report, made on a thread that has no others: on the main thread it would
// wait for all of them. It has libraries, limits and the use of the system.

import type { Job } from "@odradek/base";
import { redactArguments } from "@odradek/metadata/configs/redaction/command_line";

export const processReport: Job<undefined, string> = {
  module: import.meta.url,
  name: "processReport",
  run: () => {
    // The compiler does not know the second field yet.
    const report: typeof process.report & { excludeNetwork?: boolean } = process.report;
    // Passwords are in the environment, and names of hosts would have to be looked up.
    report.excludeEnv = true;
    report.excludeNetwork = true;
    const { header, ...rest } = report.getReport() as { header: { commandLine: string[] } };
    const commandLine = redactArguments(header.commandLine);
    return `${JSON.stringify({ header: { ...header, commandLine }, ...rest }, null, 2)}\n`;
  },
};
