// Loads and type-checks the installed libraries as ES modules and as CommonJS.

import { copyFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { root } from "../../harness/folders.ts";
import { runCommand } from "../../harness/run_command.ts";

const RUN_MS_MAX = 120_000;

const PROGRAMS = {
  // Only the client is required, and must still be the one that the others import.
  "mixed.cjs": `require("./application.cjs")((name) =>
    name === "@odradek/client" ? require(name) : import(name));`,
  "imported.mjs": 'import run from "./application.cjs"; await run((name) => import(name));',
  "required.cjs": 'require("./application.cjs")(require);',
  "jest.test.cjs": `test("runs", () => require("./application.cjs")(require), ${RUN_MS_MAX});`,
};

const TYPED = `
  import { DurationSchema } from "@bufbuild/protobuf/wkt";
  import { connect, topic } from "@odradek/client";
  import { protobuf, schemaRegistry } from "@odradek/serdes";
  import { streams, topology } from "@odradek/streams";
  export const kafka = connect("localhost:9092");
  const value = protobuf(schemaRegistry("http://localhost:8081"), DurationSchema);
  const graph = topology("a").on(topic("a", { value }), {}, ({ value }) => value?.nanos.toFixed());
  streams(kafka, graph);
  // @ts-expect-error: it is not a client
  streams({}, graph);
`;
const MIXED = 'import { kafka as other } from "./typed.cjs"; streams(other, graph);';

/** `node` is the command that runs Node.js in the project. */
export async function checkLoading(cwd: string, node = [process.execPath]): Promise<void> {
  await copyFile(join(import.meta.dirname, "application.cjs"), join(cwd, "application.cjs"));
  for (const [name, text] of Object.entries(PROGRAMS)) await writeFile(join(cwd, name), text);
  const [command = "", ...first] = node;
  // Like Jest, Node.js with this flag cannot require an ES module.
  const commonJs = ["--no-experimental-require-module", "required.cjs"];
  for (const args of [["imported.mjs"], ["mixed.cjs"], commonJs]) {
    const signal = AbortSignal.timeout(RUN_MS_MAX);
    await runCommand(command, [...first, ...args], { cwd, signal });
  }
}

/** `owner` is the project whose TypeScript runs. */
export async function checkTypes(cwd: string, module: string, owner = root): Promise<void> {
  await writeFile(join(cwd, "typed.cts"), TYPED);
  await writeFile(join(cwd, "typed.mts"), TYPED + MIXED);
  const tsc = join(owner, "node_modules", "typescript", "bin", "tsc");
  const flags = `--module ${module} --target es2024 --strict --noEmit --types node`.split(" ");
  const args = [...flags, "--typeRoots", join(root, "node_modules", "@types"), "typed.mts"];
  await runCommand(process.execPath, [tsc, ...args], { cwd });
}
