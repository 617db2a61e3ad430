// A cluster from before transaction.version 2 (KIP-890): it works as it is, and while its level is
// raised, producers go on writing.
// Runs in test:full.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Admin, connect, Consumer, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../harness/commands.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

const test = suite("transaction.version");

const TOPIC = "t";
const DEADLINE_MS = 120_000;

test("features upgrade raises it while producers write in transactions", async () => {
  const folder = await temporaryFolder("version");
  const port = await freePort();
  const dataDir = join(folder, "data");
  await format(folder, dataDir, port);
  const node = await startProcess({ port, dataDir });
  const cluster = connect(node.address, { callTimeoutMs: DEADLINE_MS });
  try {
    const at = ["--bootstrap-server", node.address];
    assert.match(await textOf("features", "describe", ...at), /transaction.version.*Level: 0 /);
    const topic = { name: TOPIC, partitions: 1 };
    unwrap((await new Admin(cluster).createTopics([topic])).get(topic));
    const writing = new Writing(new Producer(cluster, { transactionalId: "old" }));
    await writing.until(20);
    const feature = ["--feature", "transaction.version=2"];
    assert.match(await textOf("features", "upgrade", ...feature, ...at), /was upgraded to 2/);
    assert.match(await textOf("features", "describe", ...at), /transaction.version.*Level: 2 /);
    await writing.until(writing.committed + 20);
    const committed = await writing.end();
    // Who connects from now on uses the new protocol.
    const fresh = connect(node.address, { callTimeoutMs: DEADLINE_MS });
    const next = new Writing(new Producer(fresh, { transactionalId: "new" }), committed);
    await next.until(committed + 10);
    const all = await next.end();
    assert.equal(
      await readCommitted(fresh, all),
      Array.from({ length: all }, (_, i) => `${i}`),
    );
    fresh.close();
  } finally {
    cluster.close();
    await node.stop();
    await removeFolder(folder);
  }
});

/** As a cluster of version 0.1.0 is. */
async function format(folder: string, dataDir: string, port: number): Promise<void> {
  const config = join(folder, "server.properties");
  const lines = [
    "process.roles=broker,controller",
    "node.id=1",
    `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 10}`,
    "controller.listener.names=CONTROLLER",
    `controller.quorum.voters=1@127.0.0.1:${port + 10}`,
    `log.dirs=${dataDir}`,
  ];
  await writeFile(config, lines.join("\n"));
  const cluster = ["-t", "QRE52lxWRq6Xzhpxu-0ZhA"];
  const formatted = ["storage", "format", "-c", config, ...cluster, "-f", "transaction.version=0"];
  assert.match(await textOf(...formatted), /^Formatting/);
}

/** Writes numbers, each in a transaction; every third transaction is aborted and tried again. */
class Writing {
  committed: number;
  readonly #producer: Producer;
  readonly #work: Promise<void>;
  #isEnding = false;
  #tries = 0;

  constructor(producer: Producer, from = 0) {
    this.#producer = producer;
    this.committed = from;
    this.#work = this.#write();
  }

  async #write(): Promise<void> {
    while (!this.#isEnding) {
      const isAborted = this.#tries++ % 3 === 0;
      const writing = this.#producer.transaction(async (tx) => {
        await tx.send({ topic: TOPIC, value: `${this.committed}` });
        if (isAborted) throw new Error("aborted");
      });
      if (isAborted) await writing.catch(() => undefined);
      else {
        await writing;
        this.committed++;
      }
    }
  }

  /** Resolves when so many are committed. Rejects if writing fails. */
  async until(count: number): Promise<void> {
    await Promise.race([until(() => this.committed >= count), this.#work]);
    assert.ok(this.committed >= count);
  }

  async end(): Promise<number> {
    this.#isEnding = true;
    await this.#work;
    await this.#producer.close();
    return this.committed;
  }
}

async function readCommitted(
  cluster: ReturnType<typeof connect>,
  count: number,
): Promise<string[]> {
  const values: string[] = [];
  const consumer = new Consumer(cluster, { isolationLevel: "read_committed" });
  for await (const { value } of consumer.consume({ topic: TOPIC, offset: 0, partition: 0 })) {
    values.push(new TextDecoder().decode(value ?? undefined));
    if (values.length === count) return values;
  }
  return values;
}

test.run();
