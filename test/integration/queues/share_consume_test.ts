// `odradek share-consume` on the embedded broker.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../../harness/commands.ts";
import { GROUP, QueueBench } from "./queue_bench.ts";

const test = suite("share-consume");

const EARLIEST = { "share.auto.offset.reset": "earliest" };
const FIELDS = "--formatter-property print.offset=true --formatter-property print.delivery=true";

function consume({ broker }: QueueBench, flags: string): Promise<string> {
  const line = `share-consume --topic jobs --group ${GROUP} ${flags}`;
  return textOf(...line.split(" "), "--bootstrap-server", broker.address);
}

test("records are accepted, released or rejected", async () => {
  await using b = await QueueBench.start({ records: 4, group: EARLIEST });
  const one = `--max-messages 1 ${FIELDS}`;
  assert.match(await consume(b, `${one} --release`), /^Offset:0\tDelivery:1\tjob\n.*total of 1 /s);
  assert.match(await consume(b, one), /^Offset:0\tDelivery:2\tjob\n/);
  assert.match(await consume(b, `${one} --reject`), /^Offset:1\tDelivery:1\tjob\n/);
  const lines = (await consume(b, "--max-messages 2 --json")).split("\n").slice(0, 2);
  const records = lines.map((line) => JSON.parse(line));
  assert.equal(
    records.map(({ offset, deliveryCount, key }) => `${offset} ${deliveryCount} ${key}`),
    ["2 1 k", "3 1 k"],
  );
  assert.match(await consume(b, "--timeout-ms 500"), /No records received.*total of 0 messages/s);
});

test("a record that cannot be formatted is released, or rejected on request", async () => {
  await using b = await QueueBench.start({ records: 2, group: EARLIEST });
  const flags = "--max-messages 1 --value-deserializer long";
  assert.match(await consume(b, flags), /Cannot format jobs-0 at offset 0.*exit 1/s);
  const lenient = await consume(b, `${flags} --reject-message-on-error`);
  assert.match(lenient, /Cannot format jobs-0 at offset 0/);
  assert.not.match(lenient, /exit 1/);
  assert.match(await consume(b, `--max-messages 1 ${FIELDS}`), /^Offset:1\tDelivery:1/);
});

test("contradictory flags are rejected", async () => {
  assert.match(await textOf("share-consume"), /missing <topic>: use odradek share-consume <topic>/);
  const both = await textOf("share-consume", "--topic", "t", "--release", "--reject");
  assert.match(both, /At most one of --reject and --release/);
  for (const flags of [
    ["--from-beginning"],
    ["--command-property", "auto.offset.reset=earliest"],
  ]) {
    const text = await textOf("share-consume", "--topic", "t", "--group", "g", ...flags);
    assert.match(text, "--group g share.auto.offset.reset=earliest");
  }
});

test.run();
