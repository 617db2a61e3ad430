// Joins a package with all that it stands on into one file, for programs of which many load it with
// `require`, as under jest. Its types come as files of their own, with those that they refer to.

import { copyFile, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { dirname, join, posix } from "node:path";
import { build } from "esbuild";
import { root } from "../checks/sources.ts";
import { writeKafkajsEntries } from "./kafkajs_entry.ts";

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

/** Node.js 20 would otherwise fail later, with a TypeError about a missing built-in. */
function bannerOf(name: string): string {
  const what = `@odradek/${name} requires Node.js 22.15 or newer, found `;
  return [
    '"use strict";',
    'if (((v) => v[0] * 1000 + Number(v[1]))(process.versions.node.split(".")) < 22015)',
    `  throw new Error("${what}" + process.versions.node);`,
    'const moduleUrl = require("node:url").pathToFileURL(__filename).href;',
  ].join("\n");
}

/**
 * Returns the names of the packages whose code is in the file. `compiled` is the compiler's output
 * folder.
 */
export async function joinPackage(name: string, compiled: string): Promise<string[]> {
  const dist = join(root, "packages", name, "dist");
  const bundled = await writeCommonJs(name, { compiled, dist });
  const { entry = "mod", writeEntries = writeBothEntries } = ONE_FILE[name] ?? {};
  await writeEntries(dist, createRequire(import.meta.url)(join(dist, `${entry}.js`)) as object);
  return bundled;
}

/**
 * Writes a package with its dependencies as one CommonJS file, and its types, into `dist`. Returns
 * as `joinPackage`.
 */
export async function writeCommonJs(name: string, { compiled, dist }: Folders): Promise<string[]> {
  const source = join(root, "packages", name);
  await rm(dist, { recursive: true, force: true });
  await mkdir(dist, { recursive: true });
  const { globals, entry = "mod" } = ONE_FILE[name] ?? {};
  const { metafile } = await build({
    absWorkingDir: root,
    metafile: true,
    entryPoints: [join(source, `${entry}.ts`)],
    outfile: join(dist, `${entry}.js`),
    bundle: true,
    format: "cjs",
    platform: "node",
    target: "node22",
    conditions: ["odradek"],
    inject: globals === undefined ? [] : [join(source, globals)],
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
  await writeFile(join(dist, "package.json"), '{ "type": "commonjs" }\n');
  await gatherTypes(name, { compiled, dist });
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

const REFERENCE = /((?:from|import\() ?")([^"]+)"/g;

interface Folders {
  readonly compiled: string;
  readonly dist: string;
}

/** Takes over the declarations that the package's own refer to, from any package. */
async function gatherTypes(name: string, { compiled, dist }: Folders): Promise<void> {
  const types = join(dist, "types");
  const waiting = [`${name}/mod`];
  for (const module of waiting) {
    const text = await readFile(join(compiled, `${module}.d.ts`), "utf8");
    const own = text.replace(REFERENCE, (whole, before: string, to: string) => {
      const target = moduleOf(to, module);
      if (target === undefined) return whole;
      if (!waiting.includes(target)) waiting.push(target);
      // With the extension, since a module can have the name of a folder beside it.
      const path = posix.relative(dirname(module), `${target}.js`);
      return `${before}${path.startsWith(".") ? path : `./${path}`}"`;
    });
    await mkdir(dirname(join(types, module)), { recursive: true });
    await writeFile(join(types, `${module}.d.ts`), own);
  }
  await writeFile(join(dist, "mod.d.ts"), `export * from "./types/${name}/mod.js";\n`);
}

/** What a module refers to: `client/mod`; undefined if it is none of ours. */
function moduleOf(to: string, from: string): string | undefined {
  const [, owner, path = "mod"] = /^@odradek\/([^/]+)(?:\/(.+))?$/.exec(to) ?? [];
  if (owner !== undefined) return `${owner}/${path}`;
  return to.startsWith(".") ? posix.join(dirname(from), to.replace(/\.(ts|js)$/, "")) : undefined;
}
