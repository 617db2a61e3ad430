// A shell in a folder with the files that the console's commands name, for the super user.

import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { shellWord } from "@odradek/base/texts/shell_word";
import { textOf } from "../../harness/commands.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { ODRADEK_COMMAND } from "../../harness/processes.ts";
import { PASSWORDS } from "../secured.ts";

const MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule";
const FILES = {
  "client.properties": [
    "security.protocol=SASL_PLAINTEXT",
    "sasl.mechanism=PLAIN",
    `sasl.jaas.config=${MODULE} required username="admin" password="${PASSWORDS.admin}";`,
  ].join("\n"),
  "registry.properties": `basic.auth.user.info=admin:${PASSWORDS.admin}`,
  "schema.avsc": '"long"',
  "FILE": "a-password",
};

async function bash(script: string): Promise<string> {
  const { stdout, stderr } = await promisify(execFile)("bash", ["-c", script]);
  return stdout + stderr;
}

/** Returns the output, which ends with `exit N` after a failure. */
export async function runInShell(command: string): Promise<string> {
  if (command.includes(" | ")) {
    const program = ODRADEK_COMMAND.map(shellWord).join(" ");
    return await bash(`odradek() { ${program} "$@"; }\n${command} || echo "exit $?"`);
  }
  // Without a pipe, bash only splits the words, since a process for each command takes too long.
  const calls = await bash(`odradek() { printf '%s\\0' "$@"; printf '\\1'; }\n${command}`);
  let output = "";
  for (const call of calls.split("\x01").slice(0, -1)) {
    output += await textOf(...call.split("\0").slice(0, -1));
  }
  return output;
}

/** Changes the working directory until `cleanup` is disposed. */
export async function enterOperatorFolder(cleanup: AsyncDisposableStack): Promise<void> {
  const folder = cleanup.adopt(await temporaryFolder("console-commands"), removeFolder);
  for (const [name, text] of Object.entries(FILES)) await writeFile(join(folder, name), text);
  cleanup.adopt(process.cwd(), (previous) => process.chdir(previous));
  process.chdir(folder);
}
