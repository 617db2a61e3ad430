// Three Connect workers in distributed mode write the lines of a file into a topic, as an
// exactly-once source. The worker that does it is killed meanwhile, and a node: each line is in the
// topic once, in order.

import { appendFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { Admin, connect, unwrap } from "@odradek/client";
import type { TestCluster } from "../harness/cluster.ts";
import { pause, until } from "../harness/wait.ts";
import { readCommitted } from "./committed_reader.ts";
import { createConnector, startWorkers, workerOfTask } from "./connect_workers.ts";
import { Numbers } from "./numbers.ts";

export interface ConnectOptions {
  readonly nodes: TestCluster;
  readonly lines: number;
  readonly log: (line: string) => void;
}

const TOPIC = "file-lines";
/** Whatever is written twice comes soon. */
const QUIET_MS = 10_000;
const LINES_AT_ONCE = 20;
const LINES_EVERY_MS = 100;

/** What is wrong; empty: all is well. */
export async function runConnect({ nodes, lines, log }: ConnectOptions): Promise<string[]> {
  const { addresses } = nodes;
  const folder = join(nodes.folder, "connect");
  await mkdir(folder);
  const source = new NumberedLines(join(folder, "lines.txt"));
  const third = Math.floor(lines / 3);
  await source.write(third);
  await createTopic(addresses);
  const workers = await startWorkers({ folder, addresses });
  const numbers = new Numbers();
  const take = (line: string): void => numbers.take(line);
  const reader = readCommitted({ name: "reader", addresses, topic: TOPIC, take });
  const programs = [...workers.map(({ program }) => program), reader];
  const settle = async (): Promise<void> => {
    const said = (): string => programs.map(({ remarks }) => remarks).join("\n");
    const isThere = (): boolean => numbers.count >= source.written;
    await until(() => `${source.written} lines, but ${numbers.count}:\n${said()}`, isThere);
  };
  try {
    await createConnector(workers, { file: source.path, topic: TOPIC });
    await settle();
    const busy = await workerOfTask(workers);
    log(`${numbers.count} lines are there; the worker that has the task is killed`);
    const writing = source.write(third);
    busy.program.kill();
    await writing;
    await settle();
    log(`${numbers.count} lines are there; node 1 is killed`);
    await nodes.kill(1);
    await source.write(lines - 2 * third);
    await settle();
    await nodes.start(1);
    await pause(QUIET_MS);
    log(`${numbers.count} lines are there`);
    return [...programs.flatMap(({ failures }) => failures), ...numbers.problems(source.written)];
  } finally {
    await Promise.all(programs.map((program) => program.stop()));
  }
}

async function createTopic(addresses: string): Promise<void> {
  await using cluster = connect(addresses);
  const topic = { name: TOPIC, partitions: 1, replicationFactor: 3 };
  unwrap((await new Admin(cluster).createTopics([topic])).get(topic));
}

/** A file with the lines 0, 1, 2 … , which come little by little: Connect takes all there are. */
class NumberedLines {
  readonly path: string;
  written = 0;

  constructor(path: string) {
    this.path = path;
  }

  async write(count: number): Promise<void> {
    const end = this.written + count;
    while (this.written < end) {
      const length = Math.min(LINES_AT_ONCE, end - this.written);
      const added = Array.from({ length }, (_, i) => `${this.written + i}\n`);
      await appendFile(this.path, added.join(""));
      this.written += length;
      await pause(LINES_EVERY_MS);
    }
  }
}
