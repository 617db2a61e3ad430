// What `produce` writes for input in other encodings, and what it reports when it stops early.

import { Readable } from "node:stream";
import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { startBroker, type TestBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../harness/commands.ts";

interface Context {
  broker: TestBroker;
  topics: number;
}

const test = suite<Context>("input of odradek produce");

test.before(async (context) => {
  context.broker = await startBroker();
  context.topics = 0;
});
test.after(({ broker }) => broker.close());

async function produce(context: Context, chunks: Iterable<Uint8Array>, ...flags: string[]) {
  const at = ["--bootstrap-server", context.broker.address, "--topic", `t${context.topics++}`];
  await textOf("topics", "--create", "--partitions", "1", ...at);
  const terminal = Object.assign(new MemoryTerminal(), { input: Readable.from(chunks) });
  const code = await run(["produce", ...at, ...flags], terminal);
  const count = (await textOf("get-offsets", ...at)).trim().split(":")[2] ?? "";
  const consumer = new MemoryTerminal();
  const range = ["--partition", "0", "--offset", "0", "--max-messages", count];
  const hex = ["--formatter-property", "value.deserializer=hex"];
  if (count !== "0") await run(["consume", ...at, ...range, ...hex], consumer);
  return {
    code,
    errors: terminal.remarks.join("\n"),
    values: consumer.output.split("\n").slice(0, -1),
  };
}

test("produce converts UTF-16 to UTF-8", async (context) => {
  const result = await produce(context, [Buffer.from("\uFEFFMü\r\nL\r\n", "utf16le")]);
  assert.equal(result, { code: 0, errors: "", values: ["4dc3bc", "4c"] });
});

test("produce keeps the bytes of Windows-1252, and warns once", async (context) => {
  const { code, errors, values } = await produce(context, [Buffer.from("L\nMü\nü", "latin1")]);
  assert.equal([code, values], [0, ["4c", "4dfc", "fc"]]);
  assert.match(errors, /^Line 2 is not valid UTF-8: such lines are sent byte for byte[^\n]*$/);
});

test("produce keeps small binary integers, which resemble UTF-16", async (context) => {
  const result = await produce(context, [Buffer.from("010002000a030004000a", "hex")]);
  assert.equal([result.code, result.values], [0, ["01000200", "03000400"]]);
  assert.match(result.errors, /^Line 1 has NUL bytes, as UTF-16 does: .* convert the input first$/);
});

test("produce converts nothing without a byte-order mark, or with --binary", async (context) => {
  assert.equal((await produce(context, [Buffer.from("a\0b\0c\n")])).values, ["6100620063"]);
  for (const hex of ["6100620063", "fffe61", "efbbbf61"]) {
    const result = await produce(context, [Buffer.from(`${hex}0a`, "hex")], "--binary");
    assert.equal(result, { code: 0, errors: "", values: [hex] });
  }
});

test("produce reports what it wrote before a blank line among keys", async (context) => {
  const input = [Buffer.from("k\ta\nk\tb\n\nk\tc\n")];
  assert.equal(await produce(context, input, "--reader-property", "parse.key=true"), {
    code: 1,
    errors:
      "No key separator found on line number 3: '' (the line is blank; remove it). " +
      "Lines 1 to 2 were written; line 3 and later lines were not",
    values: ["61", "62"],
  });
});

test("produce does not count a rejected record as written", async (context) => {
  const input = [Buffer.from(`k\t${"x".repeat(2e6)}\nk\tb\n\n`)];
  const { errors, values } = await produce(context, input, "--reader-property", "parse.key=true");
  assert.match(errors, /\b2000\d{3}\b.*\b1048588\b/);
  assert.match(errors, "Of lines 1 to 2, only 1 was written");
  assert.equal(values, ["62"]);
});

test("produce stops at a line that never ends", async (context) => {
  function* endless(): Generator<Uint8Array> {
    yield Buffer.from("a\n");
    for (const chunk = Buffer.alloc(1 << 20, "x"); ;) yield chunk;
  }
  const { code, errors, values } = await produce(context, endless());
  assert.equal([code, values], [1, ["61"]]);
  assert.match(errors, /line 2 is longer than the limit of 33554432 bytes .* Line 1 was written/);
});

test.run();
