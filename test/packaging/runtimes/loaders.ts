// The ways in which applications load the installed client besides `import`: `require`, Jest, and
// esbuild bundles. Each runs round_trip.cjs.

import { copyFile, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { TEST_RUNNERS } from "../runners/runners.ts";

export interface Loader {
  readonly name: string;
  /** Arguments of `node`, which runs in the project. */
  readonly args: readonly string[];
}

/** What the project must install for Jest. */
export const JEST_PACKAGES = TEST_RUNNERS.find(({ name }) => name === "jest")?.packages ?? [];

const PROGRAM = fileURLToPath(new URL("./round_trip.cjs", import.meta.url));
const REQUIRE = `
  const required = require("@odradek/client");
  Promise.all([import("@odradek/client"), import("@odradek/client/refused")]).then((modules) => {
    for (const { BrokerRefused } of modules) {
      require("node:assert").equal(BrokerRefused, required.BrokerRefused);
    }
    return require("./round_trip.cjs")();
  });`;

/** Writes the programs. The bundles are outside the project, so they find no installed package. */
export async function writeLoaders(project: string): Promise<Loader[]> {
  await copyFile(PROGRAM, join(project, "round_trip.cjs"));
  await writeFile(join(project, "require.cjs"), REQUIRE);
  const jestTest = 'test("round trip", require("./round_trip.cjs"), 120_000);';
  await writeFile(join(project, "client.test.cjs"), jestTest);
  const jest = ["node_modules/jest/bin/jest.js", "--runInBand", "--testMatch=**/client.test.cjs"];
  const folder = `${project}-bundles`;
  await mkdir(folder, { recursive: true });
  return [
    { name: "require", args: ["require.cjs"] },
    { name: "jest", args: jest },
    { name: "CommonJS bundle", args: [await bundle(project, join(folder, "app.cjs"))] },
    { name: "ESM bundle", args: [await bundle(project, join(folder, "app.mjs"))] },
  ];
}

/** Uses no banner, shim or external: only the flags that an application would pass. */
async function bundle(project: string, outfile: string): Promise<string> {
  const format = outfile.endsWith(".mjs") ? "esm" : "cjs";
  const contents = `${await readFile(PROGRAM, "utf8")}\nroundTrip();`
    .replace(/^const (.+) = require\((".+")\);$/gm, "import $1 from $2;")
    .replace("module.exports = ", "");
  const { warnings } = await build({
    stdin: { contents, resolveDir: project },
    outfile,
    bundle: true,
    platform: "node",
    format,
    logLevel: "silent",
  });
  if (warnings.length > 0) throw new Error(`esbuild warns: ${warnings[0]?.text}`);
  return outfile;
}
