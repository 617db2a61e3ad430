// The program under test: one process with all clients, which knows the brokers by the addresses of
// proxies. It writes down what its clients do and are told, and does what main.ts says.

import { runInNewContext } from "node:vm";
import { connect } from "@odradek/client";
import { startKeyedLoad } from "./connection.ts";
import { pause } from "../../harness/wait.ts";
import { HistoryRecorder } from "../../history/recorder.ts";
import { answer } from "./child.ts";
import { CommitWatch } from "./commit_watch.ts";
import { Copier } from "./copier.ts";
import { Handler } from "./handler.ts";
import { Reader } from "./reader.ts";
import { type Client, type ClientOptions, LETTERS } from "./workload.ts";

export interface ProgramOptions {
  /** Addresses of proxies. */
  readonly addresses: string;
  /** Addresses without one. */
  readonly direct: string;
  readonly historyPath: string;
  readonly recordsPerSecond: number;
}

export type Command = "measure" | "stop writing" | "close";

export interface Answer {
  /** Bytes that are in use after a collection of garbage. */
  readonly heldBytes: number;
  readonly written: number;
  readonly transactions: Copier["counts"];
  /** What must not happen, by how often it did. */
  readonly problems: readonly (readonly [string, number])[];
}

const MEMBERS = 2;
/** After so long, another member takes the place of the oldest one. */
const REPLACED_MS = 15_000;
const MEASURES = 5;

const problems = new Map<string, number>();

function failed(what: string, error: unknown): void {
  const text = `${what}: ${error instanceof Error ? (error.stack ?? error.message) : error}`;
  problems.set(text, (problems.get(text) ?? 0) + 1);
}

/** The members of a group, of which one after the other leaves and is replaced. */
class Members {
  readonly #make: (number: number) => Client;
  readonly #all: Client[] = [];
  readonly #timer: NodeJS.Timeout;
  #made = 0;
  #replacing: Promise<void> = Promise.resolve();

  constructor(make: (number: number) => Client) {
    this.#make = make;
    for (let i = 0; i < MEMBERS; i++) this.#all.push(make(++this.#made));
    this.#timer = setInterval(() => (this.#replacing = this.#replace()), REPLACED_MS);
  }

  /** Members stay as they are from now on. */
  async settle(): Promise<void> {
    clearInterval(this.#timer);
    await this.#replacing;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#all.map((one) => one.stop()));
  }

  async #replace(): Promise<void> {
    await this.#replacing;
    await this.#all.shift()?.stop();
    this.#all.push(this.#make(++this.#made));
  }
}

/** The least of several, since records are always in flight. */
async function heldBytes(): Promise<number> {
  const collect = runInNewContext("gc") as () => void;
  let least = Number.POSITIVE_INFINITY;
  for (let i = 0; i < MEASURES; i++) {
    collect();
    const { heapUsed, external } = process.memoryUsage();
    least = Math.min(least, heapUsed + external);
    await pause(100);
  }
  return least;
}

async function main(options: ProgramOptions): Promise<void> {
  process.on("unhandledRejection", (error) => failed("unhandled rejection", error));
  process.on("warning", (warning) => {
    // Ours say that brokers do not answer, which is so.
    if (warning.name !== "OdradekWarning") failed("warning", warning);
  });
  const { addresses, direct, historyPath, recordsPerSecond } = options;
  const history = new HistoryRecorder(historyPath);
  const of = (name: string): ClientOptions => ({ name, addresses, history, failed });
  let written = 0;
  const writer = startKeyedLoad({
    ...of("writer"),
    ...{ topic: LETTERS.name, recordsPerSecond },
    timeline: { acknowledged: () => void written++, failed },
  });
  const handlers = new Members((number) => new Handler(of(`handler-${number}`)));
  const readers = new Members((number) => new Reader(of(`reader-${number}`)));
  const copier = new Copier(of("copier"));
  const cluster = connect(direct);
  const watch = new CommitWatch(cluster.admin, history);

  const commands: Record<Command, () => Promise<unknown>> = {
    measure: () => Promise.resolve(),
    "stop writing": () => Promise.all([writer.stop(), handlers.settle(), readers.settle()]),
    async close() {
      await Promise.all([handlers.stop(), readers.stop(), copier.stop(), watch.stop()]);
      cluster.close();
      await history.close();
    },
  };
  process.on("message", async (command: Command) => {
    await commands[command]();
    const told: Answer = {
      heldBytes: command === "measure" ? await heldBytes() : 0,
      ...{ written, transactions: copier.counts, problems: [...problems] },
    };
    answer(told, command === "close");
  });
}

await main(JSON.parse(process.argv[2] ?? "{}") as ProgramOptions);
