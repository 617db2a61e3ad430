// What help says: in plain words, with examples that work.

import { Command } from "commander";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { run } from "./program.ts";
import { argumentsAs, COMMANDS } from "./registry.ts";
import { parseCommandLine } from "./testing/command_line.ts";
import { leaves } from "./testing/leaves.ts";
import { MemoryTerminal } from "./testing/memory_terminal.ts";

const test = suite("help");

test("descriptions begin with what they are about", async () => {
  for (const entry of COMMANDS) {
    const top = new Command(entry.name);
    (await entry.load()).describe(top, new MemoryTerminal());
    for (const [name, command] of leaves(top, entry.name)) {
      const shown = command.options.filter(({ hidden }) => !hidden);
      for (const text of [command.description(), ...shown.map(({ description }) => description)]) {
        assert.not.match(text, /^(of|which|whose|that) /i, `${name}: ${text}`);
      }
    }
  }
});

test("examples have flags that there are, and are shown", async () => {
  for (const { name, load } of COMMANDS) {
    const { examples = [] } = await load();
    for (const example of examples) {
      const [program, ...words] = example.replace(/ [|<>] .*$/, "").split(" ");
      assert.equal([program, words[0]], ["odradek", name]);
      await parseCommandLine(words);
      const terminal = new MemoryTerminal();
      await run([name, "--help"], terminal);
      assert.match(terminal.output, example);
    }
  }
});

async function helpOf(line: string, { isOutputSeen = false } = {}): Promise<string> {
  const terminal = new MemoryTerminal("", { isOutputSeen });
  assert.is(await run(line.split(" "), terminal), 0);
  return terminal.output;
}

test("on a terminal, the overview names every command on one screen", async () => {
  const text = await helpOf("--help", { isOutputSeen: true });
  const lines = text.split("\n");
  // The last, empty line is that of the shell's prompt.
  assert.ok(lines.length <= 40, `${lines.length} lines`);
  assert.ok(Math.max(...lines.map(({ length }) => length)) <= 80);
  for (const { name } of COMMANDS) assert.match(text, new RegExp(` ${name}[ ,\\n]`));
});

test("--all and a pipe get a line for every command", async () => {
  const text = await helpOf("--help");
  assert.is(await helpOf("help --all", { isOutputSeen: true }), text);
  for (const { name, summary } of COMMANDS) {
    assert.match(text, new RegExp(`^  ${name}[ |\\n]`, "m"));
    assert.match(text.replaceAll(/\s+/g, " "), summary);
  }
});

test("on a terminal, a noun shows its flags only with --all or under Kafka's name", async () => {
  const brief = await helpOf("topics --help", { isOutputSeen: true });
  assert.match(brief, /^ {2}sizes .*Kafka's flags: +odradek topics --help --all$/ms);
  assert.not.match(brief, "--describe");
  for (const line of ["topics --help --all", argumentsAs("kafka-topics", ["--help"]).join(" ")]) {
    assert.match(await helpOf(line, { isOutputSeen: true }), "--describe");
  }
});

test("a noun lists its verbs, and a verb shows only its own flags and examples", async () => {
  assert.match(await helpOf("topics --help"), /^ {2}create <topics\.\.\.> +create topics$/m);
  const text = await helpOf("topics create --help");
  assert.is(await helpOf("help topics create"), text);
  for (const part of ["--partitions", "--bootstrap-server", "odradek topics create orders"]) {
    assert.match(text, part);
  }
  for (const part of ["--if-exists", "--describe", "with --", "odradek topics list"]) {
    assert.not.match(text, part);
  }
});

test.run();
