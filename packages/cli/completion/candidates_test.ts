// The candidates for commands, verbs, flags and values.
// Runs in test:full.

import { Command } from "commander";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { run } from "../program.ts";
import { COMMANDS } from "../registry.ts";
import { leaves } from "../testing/leaves.ts";
import { MemoryTerminal } from "../testing/memory_terminal.ts";

const test = suite("completion");

async function offered(line: string): Promise<string[]> {
  const terminal = new MemoryTerminal();
  assert.is(await run(["completion", "bash", "--", ...line.split(" ")], terminal), 0);
  return terminal.output.replace(/^words\n/, "").match(/^\S+/gm) ?? [];
}

test("every command, verb and visible flag is offered", async () => {
  for (const entry of COMMANDS) {
    const top = new Command(entry.name);
    (await entry.load()).describe(top, new MemoryTerminal());
    for (const [name, command] of leaves(top, entry.name)) {
      assert.ok((await offered(name)).includes(command.name()), name);
      const flags = await offered(`${name} --`);
      for (const { long, hidden } of command.options) {
        if (long !== undefined) assert.is(flags.includes(long), !hidden, `${name} ${long}`);
      }
    }
  }
});

test("values follow their flag or argument", async () => {
  for (const [line, expected] of Object.entries({
    "help topi": ["topics"],
    "--version": ["--version"],
    "topics de": ["describe", "delete"],
    "topics --profile p cr": ["create"],
    "topics create orders --if": ["--if-not-exists"],
    "topics delete --if": ["--if-exists"],
    "topics delete --command-config ": ["files"],
    "groups reset-offsets billing --to-e": ["--to-earliest"],
    "reassign execute ": ["files"],
    "consume orders --fr": ["--from-beginning"],
    "cp --verb": ["--verbose"],
    "topics --topic ": [],
    "topics --topic --list --lis": ["--list"],
    "topics --command-config ": ["files"],
    "report --offline a ": ["files"],
    "report --secrets=h": ["hidden"],
    "transactions --bootstrap-server list ab": ["abort"],
    "completion z": ["zsh"],
    "start ": ["files"],
    "unknown ": [],
  })) {
    assert.equal(await offered(line), expected, line);
  }
});

test.run();
