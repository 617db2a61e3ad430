// Records keep their contents through `consume --json` and `produce --json`.

import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { bytes, type ProducerRecord, topic } from "@odradek/client";
import { startBroker, type TestBroker } from "@odradek/testing";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("JSON records");
let broker: TestBroker;

type Contents = Omit<ProducerRecord, "topic">;

test.before(async () => {
  broker = await startBroker({ topics: ["bytes", "bytes-copy", "json", "json-copy", "empty"] });
});
test.after(() => broker.close());

async function odradek(line: string, input = "") {
  const terminal = new MemoryTerminal(input);
  const status = await run([...line.split(" "), "--bootstrap-server", broker.address], terminal);
  return { status, output: terminal.output, errors: terminal.remarks.join("\n") };
}

/** Returns the contents of the topic and of its copy, in hex. */
async function copy(name: string, records: readonly Contents[], flags = "") {
  await using kafka = broker.connect();
  await using producer = kafka.producer();
  await Promise.all(records.map((record) => producer.send({ topic: name, ...record })));
  const { output } = await odradek(`consume --topic ${name} --tail 1000 --json${flags}`);
  assert.is((await odradek(`produce --topic ${name}-copy --json`, output)).errors, "");
  const read = async (from: string) => {
    const all: unknown[] = [];
    for await (const batch of kafka.read(topic(from, { key: bytes }), { until: "end" })) {
      for (const { key, value, headers, timestamp } of batch) {
        const pairs = headers.map((one) => [one.key, one.value?.toHex()]);
        all.push([key?.toHex(), value?.toHex(), pairs, timestamp]);
      }
    }
    assert.is(all.length, records.length);
    return all;
  };
  return [await read(name), await read(`${name}-copy`)] as const;
}

test("arbitrary bytes come back equal", async () => {
  const text = fc.string({ unit: "binary" });
  const edges = fc.constantFrom(
    "",
    "\ufeffa",
    "\ufffd",
    "a\r\nb\r",
    "\0",
    "null",
    "00ff",
    "\u2028",
  );
  const content = fc.oneof(fc.uint8Array(), text, fc.json(), edges, fc.constant(null));
  const headers = fc.array(fc.record({ key: text, value: content }), { maxLength: 3 });
  const records = await fc.sample(fc.record({ key: content, value: content, headers }), {
    seed: 1,
    numRuns: 500,
  });
  const [original, copied] = await copy("bytes", records);
  assert.equal(copied, original);
});

test("JSON values come back equal through the deserializer json", async () => {
  const edges = ["1234567890123456789", "1e400", "-0", "1.10", "null", '{"2":1,"1":1,"1":"} \\""}'];
  const values = [null, ...edges, ...(await fc.sample(fc.json(), { seed: 1, numRuns: 300 }))];
  const records = values.map((value) => ({ value }));
  const [original, copied] = await copy("json", records, " --value-deserializer json");
  assert.equal(copied, original);
});

test("a line that does not give exact contents is rejected with the remedy", async () => {
  for (const [line, message] of [
    ['{"id":1}', 'unknown field "id"'],
    ['{"key":"k"}', '"value" is missing'],
    ['{"value":{"id":1}}', 'must be a string, unless "valueFormat" is "json"'],
    ['{"value":"a","value":"b"}', "appears twice"],
    ['{"value":"\\ud800"}', "lone surrogate"],
    ['{"value":"0g","valueEncoding":"hex"}', "pairs of hex digits"],
    ['{"value":"7","valueFormat":"long"}', "export it without a deserializer"],
    ['{"value":{},"valueFormat":"schema"}', "--value-subject"],
    ['{"value":"a","timestamp":"today"}', "milliseconds since 1970"],
    ['{"value":"a","timestamp":9007199254740993}', "below 2^53"],
    ['{"value":"a","valueTruncated":true}', "it is truncated"],
  ] as const) {
    const { status, errors } = await odradek("produce --topic empty --json", line);
    assert.is(status, 1, line);
    assert.match(errors, message);
  }
  assert.equal(await broker.records("empty"), []);
});

test.run();
