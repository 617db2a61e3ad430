// Every flag of Kafka's tools exists here with the same number of values, or is rejected with a
// reason.

import { run } from "@odradek/cli/program";
import { argumentsAs, COMMANDS, commandNamed } from "@odradek/cli/registry";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { Command, type Option } from "commander";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { KAFKA_FLAGS } from "./kafka_flags.ts";

const test = suite("flags of Kafka's tools");

const REJECTED = [
  "kafka-consumer-perf-test --print-metrics",
  "kafka-producer-perf-test --print-metrics",
  "kafka-streams-groups --topology",
];

/** The arguments of `odradek` for a command line of Kafka. */
function argumentsOf(line: string): readonly string[] {
  const [tool = "", ...rest] = line.split(" ");
  return argumentsAs(tool, rest);
}

/** The options of the command and of its verb. */
async function optionsOf(line: string): Promise<readonly Option[]> {
  const [name = "", verbName] = argumentsOf(line);
  const command = new Command(name);
  (await commandNamed(name)?.load())?.describe(command, new MemoryTerminal());
  if (verbName === undefined) return command.options;
  const verb = command.commands.find((one) => [one.name(), ...one.aliases()].includes(verbName));
  assert.ok(verb, `${line} does not exist`);
  return [...verb.options, ...command.options];
}

function spellings({ short, long, variadic, required, optional }: Option): string[] {
  const suffix = variadic ? "..." : required || optional ? "=" : "";
  return [short, long].flatMap((flag) => (flag === undefined ? [] : `${flag}${suffix}`));
}

test("the list has every tool that a command replaces", () => {
  const tools = COMMANDS.flatMap(({ tools = [] }) =>
    tools.map((one) => (typeof one === "string" ? one : one.tool)),
  );
  // Apache Kafka does not ship kafka-cp.
  assert.equal(
    tools.filter((tool) => !(tool in KAFKA_FLAGS)),
    ["kafka-cp"],
  );
});

for (const [line, flags] of Object.entries(KAFKA_FLAGS)) {
  if (REJECTED.includes(line)) continue;
  test(`${line} has all flags`, async () => {
    // The next test covers --version, which belongs to the whole program.
    const ours = ["--version", ...(await optionsOf(line)).flatMap(spellings)];
    assert.equal(flags.match(/\S+/g)?.filter((flag) => !ours.includes(flag)) ?? [], []);
  });
}

test("--version prints the version", async () => {
  const lines = Object.keys(KAFKA_FLAGS).filter((line) => !line.includes(" "));
  for (const line of [...lines.map((tool) => `${tool} --version`), "kafka-transactions -v"]) {
    const terminal = new MemoryTerminal();
    assert.is(await run(argumentsOf(line), terminal), 0, line);
    assert.match(terminal.output, /^odradek \d+\.\d+\.\d+(-dev)?\n$/, line);
  }
});

test("what has no counterpart is rejected with the reason", async () => {
  for (const line of REJECTED) {
    const terminal = new MemoryTerminal();
    const args = [...argumentsOf(line), "--bootstrap-server", "127.0.0.1:1"];
    assert.is(await run(args, terminal), 1, line);
    assert.match(terminal.remarks.join("\n"), /^[\w-]+ is not supported: .{20,}$/, line);
  }
});

test.run();
