// Which files of a dependency a release ships, and a check that no import has lost its file.

import { execFileSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { filesBelow } from "./files.ts";

const LOADABLE = /\.([cm]?js|json|node|wasm)$/;
/** Matched against the path in the package. */
const DEVELOPMENT_ONLY = /^(\.|(tests?|bench(marks?)?|examples?|docs?|scripts|browser|bin)[/.])/;
/** Matched against `NAME/PATH`. */
const UNUSED: readonly RegExp[] = [
  // Builds for bundlers and browsers.
  /\/dist-es\/|\.(browser|native)\.js$/,
  /^preact\/(?!(hooks\/)?(dist\/|package\.json))/,
  // Build tools.
  /^koffi\/.*(cnoke|trampolines)\.cjs$/,
  /^node-gyp-build-optional-packages\/(build-test|optional)\.js$/,
  // Addons for another C library or an older Node.js.
  /(musl|\.abi\d+\.).*\.node$/,
];

/** Libraries that Odradek loads through `createRequire`, which a bundler does not follow. */
export const LOADED_BY_NAME = ["pino", "snappy", "lz4-napi", "@node-rs/crc32"];
/** Packages and scopes that load files only through literal imports. */
const STATIC_LIBRARIES = [
  ...["@aws-sdk", "@bufbuild", "@noble", "@opentelemetry", "@peculiar", "@smithy", "@zip.js"],
  ...["ajv", "bintrees", "bowser", "jose", "yaml"],
];
/** The bundle may break a line inside the call, or inside its string. */
const REQUIRE_CALL = /(?<![\w.])require\(\s*"[^"]+"\s*\)/g;

export function isShipped(packageName: string, path: string): boolean {
  if (!LOADABLE.test(path) || DEVELOPMENT_ONLY.test(path)) return false;
  return !UNUSED.some((pattern) => pattern.test(`${packageName}/${path}`));
}

/**
 * Follows all imports of Odradek's code in `modules`, and deletes the unreachable files of static
 * libraries. Throws if an imported file is missing. This also covers code that no test runs, such
 * as each credential provider of the S3 client.
 */
export async function pruneUnreachable(modules: string): Promise<void> {
  const files = filesBelow(modules);
  const own = files.filter((path) => /^@odradek\/.*\.m?js$/.test(path));
  const lines = LOADED_BY_NAME.map((name) => `require("${name}");`);
  for (const path of own) {
    const source = readFileSync(join(modules, path), "utf8");
    // A thread's script gets `require` as a parameter, which esbuild does not follow.
    lines.push(`import("./${path}");`, ...(source.match(REQUIRE_CALL) ?? []));
  }
  const { metafile } = await build({
    stdin: { contents: lines.join("\n"), resolveDir: modules },
    absWorkingDir: modules,
    bundle: true,
    write: false,
    metafile: true,
    platform: "node",
    format: "esm",
    // As in Node.js, which ignores the `module` condition and field.
    conditions: ["module-sync"],
    mainFields: ["main"],
    loader: { ".node": "empty" },
    logLevel: "silent",
  });
  for (const path of files) {
    if (path in metafile.inputs || path.endsWith("/package.json")) continue;
    if (STATIC_LIBRARIES.includes(path.split("/")[0] ?? "")) rmSync(join(modules, path));
  }
  execFileSync("find", [modules, "-type", "d", "-empty", "-delete"]);
}
