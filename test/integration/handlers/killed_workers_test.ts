// Workers of a group are killed while they handle records and fail with one key in a hundred. All
// other records are handled in the order of their keys, and each that fails is a dead letter, once.
// Runs in test:full.

import { type ChildProcess, spawn } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import {
  type Cluster,
  connect,
  DEAD_LETTER_HEADERS,
  Producer,
  topic,
  unwrap,
} from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { startProcess } from "../../harness/processes.ts";
import { until } from "../../harness/wait.ts";

const test = suite("integration/handlers");

const RECORDS = 3000;
const KEYS = 300;
const DEADLINE_MS = 180_000;

/** Two workers at a time, each of whom is followed by another. */
class Workers {
  readonly #args: readonly string[];
  readonly #running = new Set<ChildProcess>();
  #isOver = false;

  constructor(...args: readonly string[]) {
    this.#args = args;
    this.#start();
    this.#start();
  }

  killOne(): void {
    const [oldest] = this.#running;
    oldest?.kill("SIGKILL");
  }

  end(): void {
    this.#isOver = true;
    for (const one of this.#running) one.kill("SIGKILL");
  }

  #start(): void {
    const path = fileURLToPath(new URL("worker.ts", import.meta.url));
    const args = [...process.execArgv, path, ...this.#args];
    const child = spawn(process.execPath, args, { stdio: "inherit" });
    this.#running.add(child);
    child.on("close", () => {
      this.#running.delete(child);
      if (!this.#isOver) this.#start();
    });
  }
}

/** Values count from 1 for each key. Returns how many records will fail. */
async function write(cluster: Cluster, name: string): Promise<number> {
  await using producer = new Producer(cluster);
  const counts = new Map<number, number>();
  let failing = 0;
  for (let i = 0; i < RECORDS; i += 10) {
    const sends = Array.from({ length: 10 }, (_, j) => {
      const key = ((i + j) * 7) % KEYS;
      if (key % 100 === 0) failing++;
      const count = (counts.get(key) ?? 0) + 1;
      counts.set(key, count);
      return producer.send({ topic: name, key: String(key), value: String(count) });
    });
    await Promise.all(sends);
    await new Promise((resolve) => setTimeout(resolve, 30));
  }
  return failing;
}

/** The partition and offset of the record of each dead letter. */
async function readLetters(cluster: Cluster, name: string, count: number): Promise<string[]> {
  const places: string[] = [];
  // Those that come twice come soon.
  const signal = AbortSignal.timeout(DEADLINE_MS);
  const ending = new AbortController();
  const options = {
    isolationLevel: "read_committed",
    signal: AbortSignal.any([signal, ending.signal]),
  } as const;
  for await (const batch of cluster.read(topic(name), options)) {
    for (const { headers } of batch) {
      const textOf = (key: string): string =>
        Buffer.from(headers.find((one) => one.key === key)?.value ?? []).toString();
      const { partition, offset } = DEAD_LETTER_HEADERS;
      places.push(`${textOf(partition)} ${textOf(offset)}`);
    }
    if (places.length >= count) setTimeout(() => ending.abort(), 1000);
  }
  return places;
}

/** Key and value of each record that was handled, by its place, in the order of the handlers. */
async function readDone(file: string, count: number): Promise<Map<string, string[]>> {
  return await until(`${count} handled records`, async () => {
    const done = new Map<string, string[]>();
    for (const line of (await readFile(file, "utf8")).trim().split("\n")) {
      const [partition, offset, ...record] = line.split(" ");
      const place = `${partition} ${offset}`;
      // A record may be handled again that was done shortly before a kill.
      if (!done.has(place)) done.set(place, record);
    }
    return done.size >= count && done;
  });
}

test("GroupConsumer.run handles all records in order, whichever worker is killed", async () => {
  const folder = await temporaryFolder("handlers");
  const node = await startProcess({ port: await freePort(), dataDir: join(folder, "data") });
  const cluster = connect(node.address, { onWarning: () => undefined });
  const orders = { name: "orders", partitions: 3 };
  unwrap((await cluster.admin.createTopics([orders])).get(orders));
  const file = join(folder, "done");
  await writeFile(file, "");
  const workers = new Workers(node.address, "orders", "dead", file);
  const killing = setInterval(() => workers.killOne(), 2000);
  try {
    const failing = await write(cluster, "orders");
    clearInterval(killing);
    const letters = await readLetters(cluster, "dead", failing);
    assert.is(letters.length, failing);
    assert.is(new Set(letters).size, failing, "each once");
    const done = await readDone(file, RECORDS - failing);
    assert.is(done.size, RECORDS - failing);
    const last = new Map<string, number>();
    for (const [key = "", value] of done.values()) {
      assert.is(Number(value), (last.get(key) ?? 0) + 1, `key ${key}`);
      last.set(key, Number(value));
    }
  } finally {
    clearInterval(killing);
    workers.end();
    cluster.close();
    await node.stop();
    await removeFolder(folder);
  }
});

test.run();
