// Writes the task tables of scripts/README.md.

import { readFileSync, writeFileSync } from "node:fs";
import { SUBJECTS } from "../tasks/table.ts";

export const README = new URL("../README.md", import.meta.url);

export function withTaskTables(page: string): string {
  const sections = Object.entries(SUBJECTS).map(([subject, tasks]) => {
    const rows = tasks.map(
      ({ name, module, purpose, needs = [] }) =>
        `| [\`${name}\`](../${module}) | ${purpose} | ${needs.join(", ")} |\n`,
    );
    return `\n## ${subject}\n\n| task | purpose | needs |\n|---|---|---|\n${rows.join("")}`;
  });
  return page.replace(
    /(?<=<!-- tasks: .* -->\n)[\s\S]*(?=<!-- end of tasks -->)/,
    () => `${sections.join("")}\n`,
  );
}

if (import.meta.main) writeFileSync(README, withTaskTables(readFileSync(README, "utf8")));
