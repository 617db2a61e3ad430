// Has the compiler compare the dashboards' files with the types that Grafana publishes.

import { spawnSync } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../../test/harness/run_command.ts";
import { root } from "../checks/sources.ts";
import { DASHBOARDS, FOLDER } from "./main.ts";

/**
 * A file has the values of enums, not their names. Annotations are typed by each data source.
 * Grafana 11.0 lacks `percentChangeColorMode`, which later versions require.
 */
const TYPES = `
import type { Dashboard, GraphFieldConfig, TableFieldOptions } from "@grafana/schema";
${["Stat", "Table", "TimeSeries"].map(optionsImport).join("\n")}
type Value<T extends number> = number extends T ? number
  : \`\${T}\` extends \`\${infer N extends number}\` ? N : never;
type Written<T> = T extends string ? \`\${T}\` : T extends number ? Value<T>
  : T extends boolean | null | undefined ? T
  : T extends readonly (infer E)[] ? Written<E>[]
  : T extends object ? { [K in keyof T]: Written<T[K]> } : T;
type File = Written<Omit<Dashboard, "annotations">> & { annotations: { list: object[] } };
type Settings<O, C> = { options: Written<O>; custom?: Written<Partial<C>> };
interface Panels {
  stat: Settings<Stat & { percentChangeColorMode: string }, never>;
  table: Settings<Table, TableFieldOptions>;
  timeseries: Settings<TimeSeries, GraphFieldConfig>;
}
// @ts-expect-error: a type that could not be resolved would accept this.
export const invalid: Panels[keyof Panels]["options"] = { unknown: true };
`;

function optionsImport(panel: string): string {
  const path = `raw/composable/${panel.toLowerCase()}/panelcfg/x/${panel}PanelCfg_types.gen`;
  return `import type { Options as ${panel} } from "@grafana/schema/dist/esm/${path}";`;
}

interface PanelSettings {
  readonly type: string;
  readonly options?: object;
  readonly fieldConfig?: { readonly defaults: { readonly custom?: object } };
}

/** The type of a dashboard accepts any options, so each panel is checked against its own. */
function panelChecks(file: string): string[] {
  const { panels } = JSON.parse(file) as { panels: PanelSettings[] };
  return panels.filter(({ type }) => type !== "row").map(({ type, options, fieldConfig }) => {
    const settings = JSON.stringify({ options, custom: fieldConfig?.defaults.custom });
    return `(${settings}) satisfies Panels["${type}"];\n`;
  });
}

const OPTIONS = ["--strict", "--noEmit", "--skipLibCheck", "--target", "esnext"];
const MODULES = ["--module", "esnext", "--moduleResolution", "bundler"];

async function matches(version: string): Promise<boolean> {
  const folder = await mkdtemp(join(tmpdir(), "odradek-dashboards-"));
  try {
    await writeFile(join(folder, "package.json"), `{"private":true,"type":"module"}`);
    await runCommand("npm", ["install", "--prefix", folder, `@grafana/schema@${version}`]);
    const files = await Promise.all(
      Object.keys(DASHBOARDS).map((name) => readFile(join(root, FOLDER, name), "utf8")),
    );
    const values = files.map((text, i) => `export const file${i}: File = ${text};\n`);
    values.push(...new Set(files.flatMap(panelChecks)));
    await writeFile(join(folder, "files.ts"), TYPES + values.join(""));
    const tsc = join(root, "node_modules", "typescript", "bin", "tsc");
    const { status } = spawnSync(
      process.execPath,
      [tsc, ...OPTIONS, ...MODULES, join(folder, "files.ts")],
      { cwd: folder, stdio: "inherit" },
    );
    console.log(`Grafana ${version}: ${status === 0 ? "ok" : "problems"}`);
    return status === 0;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

const asked = process.argv.slice(2);
for (const version of asked.length > 0 ? asked : ["11.0.0", "13.2.3"]) {
  if (!await matches(version)) process.exitCode = 1;
}
