// What Kafka's console tools do with the client properties that change a result. kafka_test.ts
// runs these cases with Kafka's tools, and commands_test.ts with Odradek's commands.

import { type Cluster, unwrap } from "@odradek/client";
import { startBroker, type TestBroker } from "@odradek/testing";
import * as assert from "uvu/assert";

/** Returns standard output. */
export type ConsoleTool = (
  tool: "producer" | "consumer",
  args: readonly string[],
  input: string,
) => Promise<string>;

interface ConsumerCase {
  /** Flags, and `key=value` for a property. `$id` is unique to the case. */
  readonly args: readonly string[];
  readonly printed: readonly string[];
  /** The offset of the group before and after. */
  readonly offsets?: readonly [before: number | undefined, after: number | undefined];
}

interface ProducerCase {
  readonly args: readonly string[];
  /** The counts of the three partitions, sorted, after six records with one key. */
  readonly counts: readonly number[];
}

const HOUR_MS = 3_600_000;
const EARLIEST = "auto.offset.reset=earliest";
const LAST_HOUR = "auto.offset.reset=by_duration:PT1H";
const GROUP = "group.id=$id";

/** The topic has "old" at offset 0, "paid" at 1, "aborted" at 3 and "refunded" at 5. */
export const CONSUMER_CASES: readonly ConsumerCase[] = [
  { args: [EARLIEST], printed: ["old", "paid", "aborted"] },
  { args: [EARLIEST, "isolation.level= read_committed "], printed: ["old", "paid", "refunded"] },
  {
    args: [EARLIEST, "isolation.level=read_committed", "--isolation-level=read_uncommitted"],
    printed: ["old", "paid", "aborted"],
  },
  { args: [LAST_HOUR], printed: ["paid"] },
  { args: [GROUP, LAST_HOUR], printed: ["paid"] },
  { args: [GROUP, LAST_HOUR], printed: ["old"], offsets: [0, 1] },
  { args: [GROUP, LAST_HOUR, "group.protocol=CONSUMER"], printed: ["paid"] },
  { args: [GROUP, EARLIEST, "enable.auto.commit=False "], printed: ["old"], offsets: [0, 0] },
  { args: [GROUP, "auto.offset.reset=none"], printed: [], offsets: [undefined, undefined] },
  { args: ["auto.offset.reset=none"], printed: [] },
  { args: [GROUP, "--partition=0", "--offset=0"], printed: [] },
  { args: [EARLIEST, "enable.auto.commit=no"], printed: [] },
  { args: [EARLIEST, "interceptor.classes=com.example.Filter"], printed: [] },
  { args: [EARLIEST, "value.deserializer=com.example.Order"], printed: ["old"] },
];

const ROUND_ROBIN = "partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner";

export const PRODUCER_CASES: readonly ProducerCase[] = [
  { args: ["acks=1 ", "compression.type=lz4", "value.serializer=a.B"], counts: [0, 0, 6] },
  { args: [ROUND_ROBIN], counts: [2, 2, 2] },
  { args: ["partitioner.class=com.example.TenantPartitioner"], counts: [0, 0, 0] },
  { args: ["interceptor.classes=com.example.Encrypt"], counts: [0, 0, 0] },
  { args: ["transactional.id=$id"], counts: [0, 0, 0] },
  { args: ["enable.idempotence=TRUE", "acks=1"], counts: [0, 0, 0] },
  { args: ["max.request.size=100"], counts: [0, 0, 0] },
];

export class PropertyBench implements AsyncDisposable {
  readonly broker: TestBroker;
  readonly #cluster: Cluster;
  readonly #run: ConsoleTool;
  #count = 0;

  private constructor(broker: TestBroker, run: ConsoleTool) {
    this.broker = broker;
    this.#cluster = broker.connect();
    this.#run = run;
  }

  static async start(run: ConsoleTool): Promise<PropertyBench> {
    const config = { "group.consumer.assignment.interval.ms": 0 };
    const bench = new PropertyBench(await startBroker({ topics: ["payments"], config }), run);
    const topic = "payments";
    await using plain = bench.#cluster.producer();
    await plain.send({ topic, value: "old", timestamp: Date.now() - 2 * HOUR_MS });
    await using producer = bench.#cluster.producer({ transactionalId: "payer" });
    for (const value of ["paid", "aborted", "refunded"]) {
      const transaction = producer.transaction(async ({ send }) => {
        await send({ topic, value });
        if (value === "aborted") throw new RangeError(value);
      });
      await transaction.catch((error) => assert.instance(error, RangeError));
    }
    return bench;
  }

  async checkConsumer({ args, printed, offsets }: ConsumerCase): Promise<void> {
    const { admin } = this.#cluster;
    const id = `group-${++this.#count}`;
    const [offset, after] = offsets ?? [];
    if (offset !== undefined) {
      await admin.alterGroupOffsets(id, [{ topic: "payments", partition: 0, offset }]);
    }
    const limits = [`--max-messages=${Math.max(1, printed.length)}`, "--timeout-ms=30000"];
    const all = this.#arguments(["--topic=payments", ...limits, ...args], id);
    assert.equal((await this.#run("consumer", all, "")).split("\n").slice(0, -1), printed);
    if (offsets !== undefined) assert.is((await admin.listGroupOffsets(id))[0]?.offset, after);
  }

  /** Returns the sorted counts. */
  async produce(args: readonly string[]): Promise<number[]> {
    const name = `topic-${++this.#count}`;
    const topic = { name, partitions: 3 };
    unwrap((await this.#cluster.admin.createTopics([topic])).get(topic));
    const all = this.#arguments(
      [`--topic=${name}`, "--reader-property=parse.key=true", ...args],
      name,
    );
    await this.#run("producer", all, `key\t${"x".repeat(200)}\n`.repeat(6));
    const records = await this.broker.records(name);
    return [0, 1, 2].map((i) => records.filter(({ partition }) => partition === i).length).sort();
  }

  #arguments(args: readonly string[], id: string): string[] {
    const flags = args.map((one) => (one.startsWith("--") ? one : `--command-property=${one}`));
    return [`--bootstrap-server=${this.broker.address}`, ...flags].map((one) =>
      one.replace("$id", id),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cluster.close();
    await this.broker.close();
  }
}
