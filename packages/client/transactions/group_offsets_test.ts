// Programs that read in a group, write, and commit both in one transaction: each record is copied
// once, whatever is aborted and however the group changes.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { GroupConsumer } from "../groups/group_consumer.ts";
import type { GroupConsumerOptions } from "../groups/options.ts";
import { READING } from "../groups/group_reading.ts";
import { Producer } from "../producer/producer.ts";
import { BrokerRefused } from "../refused.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { singleRecords } from "../testing/single_records.ts";
import { TransactionError } from "./transaction_error.ts";

const COUNT = 40;

interface Bench {
  readonly fake: FakeCluster;
  consumer(options?: Partial<GroupConsumerOptions>): GroupConsumer;
  producer(transactionalId: string): Producer;
  pass(ms: number): Promise<void>;
}

async function bench(transactionVersion: number, nodes = 1): Promise<Bench> {
  const fake = new FakeCluster({ transactionVersion, nodes });
  fake.addTopic("in", 2);
  fake.addTopic("out", 1);
  const writer = new Producer(fake.cluster());
  const sends = Array.from({ length: COUNT }, (_, i) =>
    writer.send({ topic: "in", partition: i % 2, value: `${i}` }),
  );
  await fake.clock.runFor(Promise.all(sends));
  const cluster = fake.cluster();
  return {
    fake,
    consumer: (options) =>
      new GroupConsumer(cluster, {
        groupId: "g",
        heartbeatMs: 500,
        autoCommitMs: false,
        ...options,
      }),
    producer: (transactionalId) => new Producer(cluster, { transactionalId }),
    pass: (ms) => fake.clock.runUntil(fake.clock.monotonic() + ms),
  };
}

/** Copies records one by one. `fails` says for each try whether the program fails in the middle. */
async function copy(
  consumer: GroupConsumer,
  producer: Producer,
  fails: (tries: number) => boolean = () => false,
): Promise<void> {
  let tries = 0;
  for await (const { value } of singleRecords(consumer, "in")) {
    const copying = producer.transaction(async (tx) => {
      tx.commit(consumer);
      await tx.send({ topic: "out", value });
      if (fails(tries++)) throw new Error("own");
    });
    await copying.catch((error: unknown) => {
      const goesOn = error instanceof TransactionError ? error.kind === "aborted" : tries > 0;
      if (!goesOn) throw error;
    });
  }
}

/** The values of committed transactions, by the fake's own knowledge of what was aborted. */
function copied(fake: FakeCluster): number[] {
  const log = fake.log("out");
  const values = log.values();
  const data = log.batches.filter(({ isControl }) => !isControl);
  const markers = log.batches.filter(({ isControl }) => isControl);
  const isCommitted = (i: number): boolean => {
    const { baseOffset, producerId } = data[i] as (typeof data)[number];
    const end = markers.find((one) => one.producerId === producerId && one.baseOffset > baseOffset);
    const aborted = log.abortedFrom(0);
    return (
      end !== undefined && !aborted.some(({ firstOffset }) => Number(firstOffset) === baseOffset)
    );
  };
  return values
    .filter((_, i) => isCommitted(i))
    .map(Number)
    .sort((a, b) => a - b);
}

const ALL = Array.from({ length: COUNT }, (_, i) => i);

for (const version of [0, 2]) {
  const test = suite(`transactions/group_offsets with transaction.version ${version}`);

  test("Transaction.commit has records come again that were read for an aborted one", async () => {
    const { fake, consumer, producer, pass } = await bench(version);
    void copy(consumer(), producer("id"), (tries) => tries % 5 === 3);
    await pass(60_000);
    assert.equal(copied(fake), ALL);
    assert.equal([...fake.group("g").offsets.values()], [COUNT / 2, COUNT / 2]);
  });

  test("A transaction that fails before Transaction.commit has records come again", async () => {
    const { fake, consumer, producer, pass } = await bench(version);
    const [reader, writer] = [consumer(), producer("id")];
    let tries = 0;
    const copying = async (): Promise<void> => {
      for await (const { value } of singleRecords(reader, "in")) {
        const one = writer.transaction(async (tx) => {
          await tx.send({ topic: "out", value });
          if (tries++ % 5 === 3) throw new Error("own");
          tx.commit(reader);
        });
        await one.catch(() => undefined);
      }
    };
    void copying();
    await pass(60_000);
    assert.equal(copied(fake), ALL);
  });

  test("a static member that has rejoined is not fenced by its own delayed commit", async () => {
    const { fake, consumer, producer } = await bench(version);
    const member = consumer({ instanceId: "one" });
    const lost = new BrokerRefused("ILLEGAL_GENERATION", "The partitions were reassigned");
    const reading = member[READING];
    await fake.clock.runFor(singleRecords(member, "in")[Symbol.asyncIterator]().next());
    const committer = reading.committer();
    reading.committer = () => {
      if (fake.asked.includes("TxnOffsetCommit")) throw lost;
      return committer;
    };
    fake.plan("TxnOffsetCommit", "FENCED_INSTANCE_ID");
    const committing = producer("id").transaction((tx) => tx.commit(member));
    const error = await fake.clock.runFor(committing.catch((thrown) => thrown));
    assert.equal([error.kind, error.cause === lost], ["aborted", true]);
  });

  test("Transaction.commit is refused for a member whose partitions others have", async () => {
    const { fake, consumer, producer, pass } = await bench(version);
    const slow = consumer();
    let isStuck = true;
    let failure: unknown;
    const p = producer("slow");
    const reading = (async () => {
      for await (const { value } of singleRecords(slow, "in")) {
        // Its heartbeats go on, but the group drops it.
        if (isStuck) await new Promise<void>((go) => fake.clock.schedule(8000, go));
        isStuck = false;
        await p
          .transaction(async (tx) => {
            tx.commit(slow);
            await tx.send({ topic: "out", value });
          })
          .catch((error: unknown) => (failure ??= error));
      }
    })();
    void reading;
    await pass(4000);
    for (const id of fake.group("g").members.keys()) fake.group("g").leave(id);
    void copy(consumer(), producer("id"));
    await pass(60_000);
    assert.ok(failure instanceof TransactionError && failure.kind === "aborted");
    assert.equal(copied(fake), ALL);
  });

  test.run();
}

const test = suite("transactions/group_offsets");

test("Transaction.commit refuses a consumer that also commits by itself", async () => {
  const { fake, consumer, producer } = await bench(2);
  const thrown = await fake.clock.runFor(
    producer("id")
      .transaction((tx) => tx.commit(consumer({ autoCommitMs: 1000 })))
      .catch((error: unknown) => error),
  );
  assert.ok(thrown instanceof Fault && thrown.kind === "configuration");
  assert.match(thrown.message, /autoCommitMs: false/);
});

test("A transaction that fails has records come again where nothing was committed", async () => {
  const { fake, consumer, producer, pass } = await bench(2);
  const reader = consumer({ reset: "latest" });
  const writer = producer("id");
  const read: string[] = [];
  const work = async (): Promise<void> => {
    for await (const { value } of singleRecords(reader, "in")) {
      read.push(new TextDecoder().decode(value ?? undefined));
      const one = writer.transaction((tx) => {
        tx.commit(reader);
        if (read.length === 1) throw new Error("own");
      });
      await one.catch(() => undefined);
    }
  };
  const working = work();
  await pass(5000);
  const other = new Producer(fake.cluster());
  await fake.clock.runFor(other.send({ topic: "in", partition: 0, value: "new" }));
  await pass(5000);
  assert.equal(read, ["new", "new"]);
  await fake.clock.runFor(Promise.all([reader.close(), working]));
});

test("Producer.transaction forgets consumers that are closed", async () => {
  const { fake, consumer, producer } = await bench(2);
  const [open, closed] = [consumer(), consumer()];
  const readAgain: GroupConsumer[] = [];
  for (const one of [open, closed]) one[READING].goBack = () => void readAgain.push(one);
  const p = producer("id");
  const fail = () => {
    const failing = p.transaction(() => Promise.reject(new Error("own")));
    return fake.clock.runFor(failing.catch(() => undefined));
  };
  for (const one of [open, closed]) {
    await fake.clock.runFor(p.transaction((tx) => tx.commit(one, [])));
  }
  await fail();
  assert.equal(readAgain.splice(0), [open, closed]);
  await fake.clock.runFor(closed.close());
  await fail();
  await fail();
  assert.equal(readAgain, [open, open]);
});

test("Transaction.commit takes offsets that the program chooses", async () => {
  const { fake, consumer, producer, pass } = await bench(2);
  const reader = consumer();
  void (async () => {
    for await (const _ of singleRecords(reader, "in")) break;
  })();
  await pass(5000);
  const offset = { topic: "in", partition: 1, offset: 7, metadata: "mine" };
  await fake.clock.runFor(producer("id").transaction((tx) => tx.commit(reader, [offset])));
  assert.equal([...fake.group("g").offsets], [["in 1", 7]]);
});

test("Transaction.commit adds the leader epoch of the record before a chosen offset", async () => {
  const { fake, consumer, producer, pass } = await bench(2);
  const partition = fake.topics.get("in")?.partitions[1] as { leaderEpoch: number };
  partition.leaderEpoch = 3;
  const writer = new Producer(fake.cluster());
  await fake.clock.runFor(writer.send({ topic: "in", partition: 1, value: "last" }));
  const reader = consumer();
  const last = COUNT / 2;
  void (async () => {
    for await (const { partition: index, offset } of singleRecords(reader, "in")) {
      if (index === 1 && offset === last) break;
    }
  })();
  await pass(5000);
  const offset = { topic: "in", partition: 1, offset: last + 1 };
  await fake.clock.runFor(producer("id").transaction((tx) => tx.commit(reader, [offset])));
  // Without it a member that begins there might believe a former leader that lacks the record.
  assert.equal([...fake.group("g").leaderEpochs], [["in 1", 3]]);
});

test.run();

const moved = suite("a transaction after a coordinator has moved");

// A former coordinator that is cut off accepts heartbeats, and reports its outdated offsets.
moved("a rewind reads from the coordinator that accepted the last offsets", async () => {
  const { fake, consumer, producer } = await bench(2, 2);
  const [member, writer] = [consumer({ heartbeatMs: 10_000 }), producer("t")];
  const seen: number[] = [];
  const work = async (): Promise<void> => {
    for await (const { partition, offset } of singleRecords(member, "in")) {
      if (seen.push(100 * partition + offset) === 4) return;
      if (seen.length === 2) fake.coordinator = 2;
      const working = writer.transaction(async (tx) => {
        tx.commit(member);
        await tx.send({ topic: "out", value: "copy" });
        if (seen.length === 3) throw new Error("own");
      });
      await working.catch(() => assert.is(seen.length, 3));
    }
  };
  await fake.clock.runFor(work());
  const sources = fake.askedNodes.filter((_, i) => fake.asked[i] === "OffsetFetch");
  assert.equal(sources, [1, 2]);
  assert.not(seen.slice(0, 2).includes(seen[3] as number), "no committed record is repeated");
});

moved("only the current transaction coordinator can fence the end of a transaction", async () => {
  const outcomeWith = async (coordinator: number): Promise<string> => {
    const { fake, producer } = await bench(2, 2);
    const ending = producer("t").transaction(async (tx) => {
      await tx.send({ topic: "out", value: "1" });
      fake.coordinator = coordinator;
      fake.plan("EndTxn", "PRODUCER_FENCED");
    });
    return await fake.clock.runFor(
      ending.then(
        () => `committed ${copied(fake)}`,
        (error: TransactionError) => error.kind,
      ),
    );
  };
  assert.equal([await outcomeWith(2), await outcomeWith(1)], ["committed 1", "fenced"]);
});

moved.run();
