// Writes the generated pages, or the part of a page between its two marker comments.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CLIENT_PROPERTIES, type Treatment } from "@odradek/cli/client_properties/table";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { referencePage } from "@odradek/metadata/configs/mod";
import { HEALTH_RULES } from "@odradek/operations/health/rules";
import { freePorts } from "../../test/harness/ports.ts";
import { startProcess } from "../../test/harness/processes.ts";
import { GENERATED } from "../checks/prose/markdown.ts";
import { root } from "../checks/sources.ts";
import { SUBJECTS } from "../tasks/table.ts";
import { aclTable } from "./acls.ts";
import { applicationTables } from "./applications.ts";
import { chartOf } from "./benchmark_chart.ts";
import { commandSections } from "./commands.ts";
import { versionTables } from "./compatibility.ts";
import { metricTables } from "./metrics.ts";
import { table } from "./table.ts";

export const read = (path: string): string => readFileSync(join(root, path), "utf8");

/** Returns the up-to-date contents by path. Starts and stops a node. */
export function generateDocs(): Promise<[string, string][]> {
  return inTemporaryDirectory(async (dataDir) => {
    const port = await freePorts(3);
    const overrides = [
      `odradek.metrics.listener=127.0.0.1:${port + 1}`,
      `odradek.schema.registry.listener=127.0.0.1:${port + 2}`,
    ];
    const node = await startProcess({ port, dataDir, overrides });
    try {
      return [
        ["docs/reference/configuration.md", referencePage()],
        ["docs/images/workloads.svg", chartOf(read("BENCHMARKS.md"))],
        fill("scripts/README.md", taskTables()),
        fill("docs/reference/acls.md", [aclTable()]),
        fill("docs/reference/applications.md", applicationTables()),
        fill("docs/reference/cli.md", await commandSections()),
        fill("docs/reference/client_properties.md", clientPropertyTables()),
        fill("docs/reference/compatibility.md", await versionTables(port)),
        fill("docs/reference/health_rules.md", [healthRuleTable()]),
        fill("docs/reference/metrics.md", await metricTables(port)),
      ];
    } finally {
      await node.stop();
    }
  });
}

function fill(path: string, blocks: readonly string[]): [string, string] {
  if (!GENERATED.test(read(path))) throw new Error(`${path} lacks the markers ${GENERATED}`);
  return [path, read(path).replace(GENERATED, () => `\n${blocks.join("\n\n")}\n\n`)];
}

function clientPropertyTables(): string[] {
  const titles = { connection: "All commands", producer: "Producers", consumer: "Consumers" };
  return (["connection", "producer", "consumer"] as const).flatMap((kind) => {
    const rows = Object.entries<Treatment>(CLIENT_PROPERTIES[kind]).map(([name, row]) => {
      return [`\`${name}\``, row.treatment, row.note];
    });
    return [`## ${titles[kind]}`, table(["property", "treatment", "note"], rows)];
  });
}

function healthRuleTable(): string {
  const rows = HEALTH_RULES.map(({ code, scope, summary, migrationBlocker }) => {
    return [`\`${code}\``, scope, summary, migrationBlocker ? `\`${migrationBlocker}\`` : ""];
  });
  return table(["rule", "scope", "condition", "blocks a migration as"], rows);
}

function taskTables(): string[] {
  return Object.entries(SUBJECTS).flatMap(([subject, tasks]) => {
    const rows = tasks.map(({ name, module, purpose, needs = [] }) => {
      return [`[\`${name}\`](../${module})`, purpose, needs.join(", ")];
    });
    return [`## ${subject}`, table(["task", "purpose", "needs"], rows)];
  });
}

if (import.meta.main) {
  for (const [path, text] of await generateDocs()) writeFileSync(join(root, path), text);
}
