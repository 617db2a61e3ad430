// Members with kafkajs, @odradek/kafkajs and @odradek/client share a group while one replaces the
// other, and while that is taken back. Messages are written all the while.
// Runs in test:full.

import { type Cluster, connect, topic } from "@odradek/client";
import * as odradek from "@odradek/kafkajs";
import { startBroker } from "@odradek/testing";
import kafkajs from "kafkajs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { GroupSeen } from "./group_seen.ts";

const test = suite("kafkajs/rolling change");
const TOPIC = "orders";
const PARTITIONS = 4;
const TERMS = { groupId: "billing", heartbeatInterval: 100, maxWaitTimeInMs: 100 };
const CHANGES = ["new", "new", "client", "client", "old", "old"] as const;
/** So many messages are written to each partition at once: members leave amid a batch. */
const BURST = 20;
const PAUSE_MS = 20;

/** Takes a turn of the event loop. */
type Handle = (partition: number, offset: number) => Promise<void>;

/** How a program may handle messages. */
const HANDLERS: Readonly<Record<string, (handle: Handle) => odradek.ConsumerRunConfig>> = {
  "one by one": (handle) => ({
    eachMessage: ({ partition, message }) => handle(partition, Number(message.offset)),
  }),
  "in batches": (handle) => ({
    eachBatchAutoResolve: false,
    async eachBatch({ batch, resolveOffset, heartbeat, isRunning, isStale }) {
      for (const { offset } of batch.messages) {
        if (!isRunning() || isStale()) return;
        await handle(batch.partition, Number(offset));
        resolveOffset(offset);
        await heartbeat();
      }
    },
  }),
  "in batches that commit by themselves": (handle) => ({
    autoCommit: false,
    eachBatchAutoResolve: false,
    async eachBatch({ batch, resolveOffset, commitOffsetsIfNecessary, uncommittedOffsets }) {
      for (const { offset } of batch.messages) {
        await handle(batch.partition, Number(offset));
        resolveOffset(offset);
      }
      await commitOffsetsIfNecessary(uncommittedOffsets());
    },
  }),
};

for (const [name, handling] of Object.entries(HANDLERS)) {
  test(`a group that handles messages ${name} loses none while its clients change`, async () => {
    await using broker = await startBroker({ topics: [{ name: TOPIC, partitions: PARTITIONS }] });
    await using cluster = connect(broker.address);
    const seen = new GroupSeen(PARTITIONS);
    const brokers = [broker.address];
    const libraries = {
      old: new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING }),
      new: new odradek.Kafka({ brokers, logLevel: odradek.logLevel.NOTHING }),
    } as unknown as Record<"old" | "new", odradek.Kafka>;
    const join = async (which: "old" | "new" | "client"): Promise<Member> => {
      if (which === "client") return joinWithClient(cluster, seen);
      const consumer = libraries[which].consumer(TERMS);
      return await joinWithKafkajs(consumer, seen, handling);
    };
    const writer = new Writer(cluster);
    const members = [await join("old"), await join("old")];
    for (const which of CHANGES) {
      const joined = await join(which);
      await joined.next();
      members.push(joined);
      const leaving = members.shift();
      await leaving?.next();
      await leaving?.leave();
      await seen.until(writer.written);
    }
    await seen.until(await writer.end());
    await Promise.all(members.map((member) => member.leave()));
    assert.equal(seen.problems, []);
  });
}

interface Member {
  /** Resolves when it handles its next message. */
  next(): Promise<void>;
  leave(): Promise<void>;
}

async function joinWithKafkajs(
  consumer: odradek.Consumer,
  seen: GroupSeen,
  handling: (handle: Handle) => odradek.ConsumerRunConfig,
): Promise<Member> {
  const { handle, next } = noticed(seen);
  seen.watch(consumer);
  await consumer.connect();
  await consumer.subscribe({ topics: [TOPIC], fromBeginning: true });
  await consumer.run(handling(handle));
  return { next, leave: () => consumer.disconnect() };
}

function joinWithClient(cluster: Cluster, seen: GroupSeen): Member {
  const { handle, next } = noticed(seen);
  const assignors = ["RoundRobinAssigner", "range"] as const;
  const consumer = cluster.consumer(TERMS.groupId, { assignors, heartbeatMs: 100 });
  const running = consumer.run(topic(TOPIC), ({ partition, offset }) => handle(partition, offset));
  return { next, leave: () => consumer.close().then(() => running) };
}

/** What a member handles, told to who waits for its next message. */
function noticed(seen: GroupSeen): { readonly handle: Handle; readonly next: Member["next"] } {
  let coming = Promise.withResolvers<void>();
  return {
    async handle(partition, offset) {
      seen.handled(partition, offset);
      coming.resolve();
      coming = Promise.withResolvers();
      await new Promise((resolve) => setImmediate(resolve));
    },
    next: () => coming.promise,
  };
}

/** Writes to all partitions until its end. */
class Writer {
  /** To each partition. */
  written = 0;
  #isEnding = false;
  readonly #writing: Promise<void>;

  constructor(cluster: Cluster) {
    this.#writing = this.#write(cluster);
  }

  /** Returns how many messages each partition has. */
  async end(): Promise<number> {
    this.#isEnding = true;
    await this.#writing;
    return this.written;
  }

  async #write(cluster: Cluster): Promise<void> {
    await using producer = cluster.producer();
    for (; !this.#isEnding; this.written += BURST) {
      const burst = Array.from({ length: BURST * PARTITIONS }, (_, i) =>
        producer.send({ topic: TOPIC, partition: i % PARTITIONS, value: `${i}` }),
      );
      await Promise.all(burst);
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }
}

test.run();
