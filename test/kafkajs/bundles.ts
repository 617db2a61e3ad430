// What jest loads in place of kafkajs' inner modules, as CommonJS: the stand-ins, and the client
// under test in one file, as its users get it.

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build, type Plugin } from "esbuild";
import { root } from "../harness/folders.ts";
import { STAND_INS } from "./modules.ts";
import type { Resolutions } from "./stand_ins/resolver.ts";

export const CLIENTS = ["kafkajs", "odradek"] as const;
export type Client = (typeof CLIENTS)[number];

export interface Bundles {
  readonly resolutions: Resolutions;
  readonly resolver: string;
  readonly matchers: string;
}

const kafkajs = join(root, "node_modules", "kafkajs", "index.js");

export async function writeBundles({
  client,
  sources,
  folder,
  tools,
}: {
  readonly client: Client;
  readonly sources: string;
  readonly folder: string;
  readonly tools: string;
}): Promise<Bundles> {
  await build({
    entryPoints: ["mod", "matchers", "resolver"].map((name) =>
      fileURLToPath(new URL(`stand_ins/${name}.ts`, import.meta.url)),
    ),
    outdir: folder,
    outExtension: { ".js": ".cjs" },
    bundle: true,
    format: "cjs",
    platform: "node",
    external: ["kafkajs", "kafkajs/*"],
    logLevel: "warning",
  });
  await mkdir(join(folder, "modules"), { recursive: true });
  const standIns: Record<string, string> = {};
  for (const [module, name] of Object.entries(STAND_INS)) {
    const path = join(folder, "modules", `${name}.cjs`);
    await writeFile(path, `module.exports = require("../mod.cjs").${name};\n`);
    standIns[module] = path;
  }
  return {
    resolutions: {
      sources,
      tools,
      client: client === "kafkajs" ? kafkajs : await bundleOwn(folder),
      kafkajs,
      standIns,
    },
    resolver: join(folder, "resolver.cjs"),
    matchers: join(folder, "matchers.cjs"),
  };
}

/** Some specs identify an error by its message, so they get kafkajs's message for each code. */
const kafkajsMessages: Plugin = {
  name: "kafkajs messages",
  setup({ onLoad }) {
    const table = JSON.stringify(join(kafkajs, "..", "src", "protocol", "error.js"));
    const patch = `
      import { errorName } from "@odradek/protocol/errors";
      import { errorCodes } from ${table};
      for (const { code, message } of errorCodes) {
        if (errorName(code) in OWN_MESSAGES) OWN_MESSAGES[errorName(code)] = message;
      }`;
    onLoad({ filter: /protocol_messages\.ts$/ }, async ({ path }) => ({
      contents: (await readFile(path, "utf8")) + patch,
      loader: "ts",
    }));
  },
};

/** Bundles the current sources, so that a run needs no build. */
async function bundleOwn(folder: string): Promise<string> {
  const outfile = join(folder, "client.cjs");
  await build({
    entryPoints: [join(root, "packages", "kafkajs", "mod.ts")],
    outfile,
    bundle: true,
    format: "cjs",
    platform: "node",
    target: "node22",
    conditions: ["odradek"],
    // Native libraries stay packages of their own.
    external: ["@node-rs/crc32", "snappy", "lz4-napi"],
    define: { "import.meta.url": "importMetaUrl" },
    banner: { js: 'const importMetaUrl = require("node:url").pathToFileURL(__filename).href;' },
    nodePaths: [join(root, "node_modules")],
    plugins: [kafkajsMessages],
    sourcemap: "inline",
    logLevel: "warning",
  });
  return outfile;
}
