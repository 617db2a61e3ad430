// produce and consume as people type them, against a node.

import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { startBroker, type TestBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../harness/wait.ts";

interface House {
  node: TestBroker;
}

const test = suite<House>("odradek produce and consume");

test.before(async (house) => {
  house.node = await startBroker();
  const terminal = new MemoryTerminal("a\nb\nc\n");
  const at = ["--bootstrap-server", house.node.address];
  assert.is(await run(["produce", ...at, "--topic", "letters"], terminal), 0);
});

test.after(({ node }) => node[Symbol.asyncDispose]());

interface Consumed {
  readonly terminal: MemoryTerminal;
  readonly code: Promise<number>;
}

function consumed({ node }: House, ...args: string[]): Consumed {
  const terminal = new MemoryTerminal();
  const at = ["--bootstrap-server", node.address];
  return { terminal, code: run(["consume", ...at, ...args], terminal) };
}

async function topicsOf({ node }: House): Promise<string[]> {
  const terminal = new MemoryTerminal();
  await run(["topics", "--list", "--bootstrap-server", node.address], terminal);
  return terminal.output.trim().split("\n");
}

test("consume counts what it shows, on a terminal and in a pipe", async ({ node }) => {
  for (const isOutputSeen of [true, false]) {
    const terminal = new MemoryTerminal("", { isOutputSeen });
    const interruption = new AbortController();
    terminal.interruption = () => interruption.signal;
    const what = ["--bootstrap-server", node.address, "--topic", "letters", "--from-beginning"];
    const code = run(["consume", ...what], terminal);
    await until(() => terminal.output === "a\nb\nc\n");
    interruption.abort();
    assert.is(await code, 0);
    assert.is(terminal.remarks.at(-1), "Processed a total of 3 messages");
  }
});

test("produce writes one record of its flags, and consume shows it as JSON", async ({ node }) => {
  const at = ["--bootstrap-server", node.address, "--topic", "flags"];
  const parts = ["--key", "17", "--value", "paid", "--header", "source=shop"];
  const input = new MemoryTerminal("this is not read\n");
  assert.is(await run(["produce", ...at, ...parts], input), 0);
  assert.match(
    String(input.notices[0]),
    /^Topic flags does not exist yet: the first record creates it/,
  );
  const terminal = new MemoryTerminal();
  const ends = ["--from-beginning", "--max-messages", "1", "--json"];
  assert.is(await run(["consume", ...at, ...ends], terminal), 0);
  const { key, value, headers, offset } = JSON.parse(terminal.output);
  assert.equal([key, value, headers, offset], [
    "17",
    "paid",
    [{ key: "source", value: "shop" }],
    0,
  ]);
});

test("produce says that it waits for input that does not come", async ({ node }) => {
  const terminal = new MemoryTerminal();
  async function* late(): AsyncGenerator<Uint8Array> {
    await until(() => terminal.notices.length > 0);
    yield new TextEncoder().encode("at last\n");
  }
  const at = ["--bootstrap-server", node.address, "--topic", "flags"];
  assert.is(await run(["produce", ...at], Object.assign(terminal, { input: late() })), 0);
  const line = "Waiting for lines on standard input; use --value to send a single record instead";
  assert.equal(terminal.notices, [line]);
});

const NO_LETTRES =
  'Cannot use topic "lettres": The topic or partition does not exist on this broker';
const NO_MATCH = 'No topic matches "lettres.*"';

test("consume makes no topic, and says which there is not", async (house) => {
  const before = await topicsOf(house);
  const cases: [string[], string][] = [
    [["--topic", "lettres"], NO_LETTRES],
    [["--topic", "lettres", "--group", "g"], NO_LETTRES],
    [["--include", "lettres.*"], NO_MATCH],
    [["--include", "lettres.*", "--group", "g"], NO_MATCH],
  ];
  await Promise.all(cases.map(async ([flags, line]) => {
    const { terminal, code } = consumed(house, ...flags, "--timeout-ms", "2500");
    assert.is(await code, 1);
    const told = `${line}. Still trying; \`odradek topics list\` shows the existing topics`;
    assert.equal(terminal.notices, [told]);
    assert.equal(terminal.remarks, ["Processed a total of 0 messages", line]);
  }));
  assert.equal(await topicsOf(house), before);
});

test("consume refuses a partition that there is not, in one line", async (house) => {
  const { terminal, code } = consumed(house, "--topic", "letters", "--partition", "9");
  assert.is(await code, 1);
  assert.equal(terminal.remarks, ['Topic "letters" has no partition 9: it has 1, numbered from 0']);
});

test("consume shows a topic that is made while it waits, from its first record", async (house) => {
  const wanted = ["--topic", "late", "--max-messages", "2"];
  const both = [consumed(house, ...wanted), consumed(house, ...wanted, "--group", "late")];
  await until(() => both.every(({ terminal }) => terminal.notices.length > 0));
  const at = ["--bootstrap-server", house.node.address, "--topic", "late"];
  assert.is(await run(["produce", ...at], new MemoryTerminal("first\nsecond\n")), 0);
  for (const { terminal, code } of both) {
    assert.is(await code, 0);
    assert.is(terminal.output, "first\nsecond\n");
  }
});

test("consume --include finds topics that are made while it runs", async (house) => {
  const write = async (topic: string): Promise<void> => {
    const at = ["--bootstrap-server", house.node.address, "--topic", topic];
    assert.is(await run(["produce", ...at, "--value", topic], new MemoryTerminal()), 0);
  };
  await write("made-1");
  const often = ["--command-property", "metadata.max.age.ms=300"];
  const wanted = ["--include", "made-.*", "--from-beginning", "--max-messages", "2", ...often];
  const both = [consumed(house, ...wanted), consumed(house, ...wanted, "--group", "made")];
  await until(() => both.every(({ terminal }) => terminal.output === "made-1\n"));
  await write("made-2");
  for (const { terminal, code } of both) {
    assert.is(await code, 0);
    assert.is(terminal.output, "made-1\nmade-2\n");
  }
});

test.run();
