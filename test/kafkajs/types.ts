// Compiles the program with which kafkajs tests its types against those of @odradek/kafkajs, and
// looks whether each type that kafkajs exports is there.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { root } from "../harness/folders.ts";
import { runCommand } from "../harness/run_command.ts";

const EXPORTED = /^export (?:type|interface|class|enum|const|var) (\w+)/gm;

/** What the compiler has to say; empty: nothing. `folder`: for what is written. */
export async function typeProblems(sources: string, folder: string): Promise<string> {
  const read = (name: string) => readFile(join(sources, "types", name), "utf8");
  const names = [...(await read("index.d.ts")).matchAll(EXPORTED)].map(([, name]) => name);
  const from = '"@odradek/kafkajs"';
  const config = {
    extends: join(root, "tsconfig.json"),
    compilerOptions: {
      // What this project is stricter in than kafkajs.
      verbatimModuleSyntax: false,
      noUncheckedIndexedAccess: false,
      noUnusedLocals: false,
      noUnusedParameters: false,
      typeRoots: [join(root, "node_modules", "@types")],
      paths: {
        "@odradek/kafkajs": [join(root, "packages", "kafkajs", "mod.ts")],
        "@odradek/*": [join(root, "packages", "*")],
      },
    },
    include: [],
    files: ["tests.ts", "names.ts"],
  };
  await Promise.all([
    writeFile(join(folder, "tests.ts"), (await read("tests.ts")).replace("'./index'", from)),
    writeFile(join(folder, "names.ts"), `import type { ${names.join(", ")} } from ${from};\n`),
    writeFile(join(folder, "tsconfig.json"), JSON.stringify(config)),
  ]);
  try {
    await runCommand(join(root, "node_modules", ".bin", "tsc"), ["--project", folder]);
    return "";
  } catch (error) {
    return reason(error);
  }
}
