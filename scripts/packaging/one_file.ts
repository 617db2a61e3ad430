// Joins a package with all that it stands on into one file, for programs of which many load it with
// `require`, as under jest. Its types come as files of their own, with those that they refer to.

import { copyFile, rm, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { build, type BuildOptions } from "esbuild";
import { NODE_MAJOR } from "../../packages/cli/launcher/requirements.mjs";
import { root } from "../checks/sources.ts";
import { writeKafkajsEntries } from "./kafkajs_entry.ts";
import { copyModules } from "./module_tree.ts";

interface Joined {
  /** A module whose exports take the place of the globals of the same names. */
  readonly globals?: string;
  /** What is joined. Default: "mod". */
  readonly entry?: string;
  /** Writes the files that programs load. `all`: what the joined file exports. */
  readonly writeEntries?: (dist: string, all: object) => Promise<void>;
}

/** By name. */
export const ONE_FILE: Readonly<Record<string, Joined>> = {
  kafkajs: { entry: "published", writeEntries: writeKafkajsEntries },
  testing: { globals: "time/real_time.ts" },
};

/** What is used if it is installed beside the package. */
const OPTIONAL = ["@node-rs/crc32", "lz4-napi", "snappy"];
/** Only logins with signed tokens need it, which no such package offers. */
const UNREACHED = ["jose"];

/**
 * A statement that rejects an older Node.js, on which npm installs a library despite `engines`.
 * Deno and Bun report a Node.js version that says nothing about their built-ins.
 */
export function nodeCheck(name: string): string {
  const problem = `@odradek/${name} requires Node.js ${NODE_MAJOR} or newer, found `;
  const isOlder = `parseInt(process.versions.node, 10) < ${NODE_MAJOR}`;
  return `if (${isOlder} && !process.versions.deno && !process.versions.bun)
  throw new Error("${problem}" + process.versions.node);`;
}

function bannerOf(name: string): string {
  const moduleUrl = 'const moduleUrl = require("node:url").pathToFileURL(__filename).href;';
  return ['"use strict";', nodeCheck(name), moduleUrl].join("\n");
}

/**
 * Returns the names of the packages whose code is in the file. `compiled` is the compiler's output
 * folder.
 */
export async function joinPackage(name: string, compiled: string): Promise<string[]> {
  const source = join(root, "packages", name);
  const dist = join(source, "dist");
  const { globals, entry = "mod", writeEntries = writeBothEntries } = ONE_FILE[name] ?? {};
  await rm(dist, { recursive: true, force: true });
  const bundled = await writeCommonJs(name, join(dist, `${entry}.js`), {
    entryPoints: [join(source, `${entry}.ts`)],
    inject: globals === undefined ? [] : [join(source, globals)],
  });
  await copyModules([`${name}/mod.js`], { compiled, to: join(dist, "types"), kind: "types" });
  await writeFile(join(dist, "mod.d.ts"), `export * from "./types/${name}/mod.js";\n`);
  await writeEntries(dist, createRequire(import.meta.url)(join(dist, `${entry}.js`)) as object);
  return bundled;
}

/** Bundles code of the package `name` into one CommonJS file. Returns as `joinPackage`. */
export async function writeCommonJs(
  name: string,
  outfile: string,
  input: Pick<BuildOptions, "entryPoints" | "stdin" | "inject" | "plugins">,
): Promise<string[]> {
  const { metafile } = await build({
    ...input,
    absWorkingDir: root,
    metafile: true,
    outfile,
    bundle: true,
    format: "cjs",
    platform: "node",
    // An older Node.js must parse the file to reach the version check.
    target: "node20",
    conditions: ["odradek"],
    // Names stay, since errors show them.
    minifySyntax: true,
    minifyWhitespace: true,
    define: { "import.meta.url": "moduleUrl" },
    banner: { js: bannerOf(name) },
    // Node.js prints the source line of an uncaught error.
    lineLimit: 200,
    // Jest supports `import()` only with an experimental flag.
    supported: { "dynamic-import": false },
    external: [...OPTIONAL, ...UNREACHED],
    logLevel: "error",
  });
  await writeFile(join(dirname(outfile), "package.json"), '{ "type": "commonjs" }\n');
  return [...new Set(Object.keys(metafile.inputs).flatMap(packageOf))].sort();
}

/** `path` is relative to the repository. Modules that esbuild generates belong to no package. */
function packageOf(path: string): string[] {
  const library = /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1];
  if (library !== undefined) return [library];
  const own = /^packages\/([^/]+)/.exec(path)?.[1];
  return own === undefined ? [] : [`@odradek/${own}`];
}

/** Both ways to load it give the same classes. */
async function writeBothEntries(dist: string, all: object): Promise<void> {
  const names = Object.keys(all).sort().join(", ");
  const text = `import all from "./mod.js";\nexport const { ${names} } = all;\n`;
  await writeFile(join(dist, "mod.mjs"), text);
  await copyFile(join(dist, "mod.d.ts"), join(dist, "mod.d.mts"));
}
