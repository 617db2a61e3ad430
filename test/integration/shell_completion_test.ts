// Types at bash, zsh and fish with the completion scripts loaded.
// Runs in test:full.

import { execFile, spawnSync } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { requiring } from "@odradek/base/testing/requirements";
import { COMPLETION_SCRIPTS } from "@odradek/cli/completion/scripts";
import { ProfileStore } from "@odradek/cli/profiles/store";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { prepareFolder } from "../harness/page_session.ts";

const test = suite("shell completion");

const has = (shell: string): boolean => spawnSync(shell, ["--version"]).error === undefined;

/** Runs a shell on a pseudo-terminal: waits for its prompt, types, and waits for its exit. */
const TYPIST = `zmodload zsh/zpty; zpty shell "$1"; zpty -r shell seen '*READY*'
  zpty -w shell "$2"; zpty -r shell`;
/** Ctrl-A then turns the completed line into arguments of echo. */
const KEYS = "odradek topi\t--profile=st\t--command-config cli\t> typed; exit\x01echo ";

const SETUP = {
  bash: ["bash --rcfile .rc -i", ".rc", "PS1=READY"],
  zsh: ["zsh -d -i", ".zshrc", "PS1=READY; bindkey -e; autoload compinit; compinit -uD"],
} as const;

async function runIn(folder: string, shell: string, args: readonly string[]): Promise<string> {
  const PATH = `${folder}:${process.env["PATH"]}`;
  const { NODE_COMPILE_CACHE } = process.env;
  const env = { HOME: folder, PATH, TERM: "xterm", NODE_COMPILE_CACHE };
  await prepareFolder(folder);
  await new ProfileStore(env).write("staging", new Map());
  await writeFile(join(folder, "client.properties"), "");
  return (await promisify(execFile)(shell, args, { cwd: folder, env, timeout: 180_000 })).stdout;
}

for (const shell of ["bash", "zsh"] as const) {
  requiring(
    test,
    has("zsh"),
    "zsh",
  )(`${shell} completes a command, a profile and a file`, () =>
    inTemporaryDirectory(async (folder) => {
      const [command, file, setup] = SETUP[shell];
      await writeFile(join(folder, file), `${setup}\n${COMPLETION_SCRIPTS[shell]}`);
      const screen = await runIn(folder, "zsh", ["-fc", TYPIST, "zsh", command, KEYS]);
      const expected = "odradek topics --profile=staging --command-config client.properties\n";
      assert.is(await readFile(join(folder, "typed"), "utf8"), expected, screen);
    }),
  );
}

requiring(
  test,
  has("fish"),
  "fish",
)("fish completes a command, a profile and a file", () =>
  inTemporaryDirectory(async (folder) => {
    const lines = ["topi", "topics --profile=st", "topics --command-config cli"];
    const queries = lines.map((line) => `complete -C 'odradek ${line}'`).join("\n");
    const output = await runIn(folder, "fish", ["-c", COMPLETION_SCRIPTS.fish + queries]);
    assert.equal(output.match(/^\S+/gm), ["topics", "--profile=staging", "client.properties"]);
  }),
);

test.run();
