// Compares the output of our commands with the recorded output of Kafka's tools. Only the listed
// differences may occur, and each of them must.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../harness/folders.ts";
import { ODRADEK } from "../harness/software.ts";
import { differencesOf, problemsOf } from "./texts/compare.ts";
import { DIFFERENCES, namesOf } from "./texts/differences.ts";
import { runSession } from "./texts/session.ts";
import { pageWith } from "./texts/table.ts";

const PAGE = join(root, "docs/reference/tool_output.md");

const { values } = parseArgs({ options: { write: { type: "boolean" } } });
const results = new Map<string, string[]>();
await runSession(ODRADEK, async (recording, execute) => {
  const { name } = recording;
  // These timeouts allow for a JVM's start.
  const command = recording.command.replace("--timeout-ms 8000", "--timeout-ms 2500");
  const extra = differencesOf(name).flatMap(({ words = [] }) => words);
  const saidPlainly = extra.length === 0 ? undefined : await execute(command);
  const said = await execute([command, ...extra].join(" "));
  results.set(name, problemsOf({ name, recording, said, saidPlainly }));
  return said;
});
const equal = [...results.keys()].filter((name) => differencesOf(name).length === 0).length;
for (const name of DIFFERENCES.flatMap(({ files }) => namesOf(files))) {
  if (!results.has(`kafka-${name}`)) results.set(name, ["is listed, but was not recorded"]);
}
const page = await readFile(PAGE, "utf8");
if (values.write) await writeFile(PAGE, pageWith(page, equal));
else if (page !== pageWith(page, equal))
  results.set("docs/reference/tool_output.md", ["is outdated: use --write"]);

const failed = [...results].filter(([, problems]) => problems.length > 0);
for (const [name, problems] of failed) console.log(`FAIL ${name}\n${problems.join("\n")}`);
console.log(`${results.size - failed.length} passed, ${failed.length} failed`);
process.exit(failed.length === 0 ? 0 : 1);
