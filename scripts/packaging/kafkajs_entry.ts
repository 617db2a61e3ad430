// The main file of @odradek/kafkajs, and the inner files of kafkajs that programs load. As with
// kafkajs, `require` and `import` load the same main file, and `import kafkajs from "kafkajs"`
// gives all of it: programs are written for that, and agents that trace them look for one main
// file.

import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { withSlashes } from "../checks/sources.ts";

const CLASS = "Kafka";

/** `all`: what packages/kafkajs/published.ts exports. */
export async function writeKafkajsEntries(dist: string, all: object): Promise<void> {
  const { surface, INNER_FILES } = all as typeof import("@odradek/kafkajs/published");
  const names = Object.keys(surface).filter((name) => name !== CLASS);
  const lines = [
    'const { surface } = require("./published.js");',
    `exports.${CLASS} = require("../src/index.js");`,
    ...exported(names, "surface"),
  ];
  await writeCommonJs(join(dist, "mod.js"), lines);
  for (const [path, inner] of Object.entries(INNER_FILES)) {
    const file = join(dist, "src", `${path}.js`);
    const published = withSlashes(relative(dirname(file), join(dist, "published.js")));
    const own = `require("${published}").INNER_FILES["${path}"]`;
    await writeCommonJs(
      file,
      typeof inner === "function"
        ? [`module.exports = ${own};`]
        : [`const inner = ${own};`, ...exported(Object.keys(inner), "inner")],
    );
  }
}

/** Node.js finds the names that can be imported by reading these lines. */
function exported(names: readonly string[], from: string): string[] {
  return names.toSorted().map((name) => `exports.${name} = ${from}.${name};`);
}

async function writeCommonJs(file: string, lines: readonly string[]): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, `"use strict";\n${lines.join("\n")}\n`);
}
