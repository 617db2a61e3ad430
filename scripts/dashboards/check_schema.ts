// Has the compiler compare the dashboards' files with the types that Grafana publishes.

import { spawnSync } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../../test/harness/run_command.ts";
import { root } from "../checks/sources.ts";
import { DASHBOARDS, FOLDER } from "./main.ts";

/** A file has the values of enums, not their names. Annotations are typed by each data source. */
const TYPES = `
import type { Dashboard } from "@grafana/schema";
type Value<T extends number> = number extends T ? number
  : \`\${T}\` extends \`\${infer N extends number}\` ? N : never;
type Written<T> = T extends string ? \`\${T}\` : T extends number ? Value<T>
  : T extends boolean | null | undefined ? T
  : T extends readonly (infer E)[] ? Written<E>[]
  : T extends object ? { [K in keyof T]: Written<T[K]> } : T;
type File = Written<Omit<Dashboard, "annotations">> & { annotations: { list: object[] } };
`;

const OPTIONS = ["--strict", "--noEmit", "--skipLibCheck", "--target", "esnext"];
const MODULES = ["--module", "nodenext", "--moduleResolution", "nodenext"];

async function matches(version: string): Promise<boolean> {
  const folder = await mkdtemp(join(tmpdir(), "odradek-dashboards-"));
  try {
    await writeFile(join(folder, "package.json"), `{"private":true,"type":"module"}`);
    await runCommand("npm", ["install", "--prefix", folder, `@grafana/schema@${version}`]);
    const files = await Promise.all(
      Object.keys(DASHBOARDS).map((name) => readFile(join(root, FOLDER, name), "utf8")),
    );
    const values = files.map((text, i) => `export const file${i}: File = ${text};\n`);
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
