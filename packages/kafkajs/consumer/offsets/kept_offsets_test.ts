// No message is left out, and none is handled again without need.

import { sleep } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type CompressionCodec, CompressionCodecs } from "../../compression/codecs.ts";
import { consumerBench as bench, noting, orders } from "../../testing/consumer_bench.ts";
import type { Consumer } from "../../types/consumer.ts";
import { CompressionTypes } from "../../types/enums.ts";

const test = suite("kafkajs/kept offsets");

test("messages that cannot be decompressed come again", async () => {
  const b = bench({ retry: { initialRetryTime: 100 } });
  const producer = b.fake.cluster().producer({ compression: "gzip" });
  await b.run(producer.send(orders, { value: "a" }));
  const consumer = await b.open();
  const handled: string[] = [];
  const builtIn = CompressionCodecs[CompressionTypes.GZIP] as () => CompressionCodec;
  const failing = () => Promise.reject(new Error("no memory"));
  CompressionCodecs[CompressionTypes.GZIP] = () => ({ ...builtIn(), decompress: failing });
  await b.run(consumer.run({ eachMessage: noting(handled) }));
  await b.pass(50);
  CompressionCodecs[CompressionTypes.GZIP] = builtIn;
  await b.pass(1000);
  assert.equal(handled, ["0:0 a"]);
  await b.run(consumer.disconnect());
});

test("without fromBeginning, an offset below the log start continues there", async () => {
  const b = bench();
  await b.write("abc");
  b.fake.log("orders").cut(1);
  b.fake.group("billing").offsets.set("orders 0", 0);
  const consumer = await b.open({}, false);
  const handled: string[] = [];
  await b.run(consumer.run({ eachMessage: noting(handled) }));
  await b.pass(1000);
  assert.equal(handled, ["0:1 b", "0:2 c"]);
  await b.run(consumer.disconnect());
});

test("seek does nothing to a partition that another member has, nor later", async () => {
  const b = bench({ partitions: 2 });
  for (const partition of [0, 1]) await b.write("a", partition);
  const both = [await b.open(), await b.open()];
  const handled: string[] = [];
  const eachMessage = noting(handled);
  await b.run(Promise.all(both.map((consumer) => consumer.run({ eachMessage }))));
  await b.pass(5000);
  const [first, second] = both as [Consumer, Consumer];
  for (const partition of [0, 1]) first.seek({ topic: "orders", partition, offset: "0" });
  await b.pass(5000);
  assert.is(handled.length, 3);
  await b.run(second.disconnect());
  await b.pass(10_000);
  assert.is(handled.length, 3);
  await b.run(first.disconnect());
});

test("handlers can commit while the consumer stops", async () => {
  const b = bench();
  await b.write("a");
  const consumer = await b.open();
  await b.run(
    consumer.run({
      autoCommit: false,
      async eachMessage({ topic, partition, message }) {
        await sleep(b.fake.clock, 1000);
        await consumer.commitOffsets([
          { topic, partition, offset: `${Number(message.offset) + 1}` },
        ]);
      },
    }),
  );
  await b.pass(500);
  await b.run(consumer.disconnect());
  assert.equal(b.committed(), [1]);
});

test("a batch that is resolved too late moves no offset of another member", async () => {
  const b = bench({ partitions: 2 });
  for (const partition of [0, 1]) await b.write("abc", partition);
  const first = await b.open({ heartbeatInterval: 500 });
  const resolving = new Map<number, (offset: string) => void>();
  await b.run(
    first.run({
      eachBatchAutoResolve: false,
      async eachBatch({ batch, resolveOffset }) {
        resolving.set(batch.partition, resolveOffset);
        await sleep(b.fake.clock, 100);
      },
    }),
  );
  await b.pass(1000);
  const second = await b.open();
  const handled: string[] = [];
  await b.run(second.run({ eachMessage: noting(handled) }));
  await b.pass(1000);
  assert.is(handled.length, 3);
  resolving.get(Number(handled[0]?.at(0)))?.("0");
  await b.run(first.disconnect());
  assert.equal(b.committed(), [3]);
  await b.run(second.disconnect());
});

test("an added partition is consumed from its start, also without fromBeginning", async () => {
  const b = bench({ metadataMaxAge: 10_000 });
  await b.write("o");
  const consumer = await b.open({}, false);
  const handled: string[] = [];
  await b.run(consumer.run({ eachMessage: noting(handled) }));
  const added = b.fake.addTopic("spare", 1).partitions;
  (b.fake.topics.get("orders")?.partitions as unknown[]).push(...added);
  await b.write("a", 1);
  await b.pass(30_000);
  assert.equal(handled, ["1:0 a"]);
  await b.run(consumer.disconnect());
});

test.run();
