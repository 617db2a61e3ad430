// Starts the member programs of `../programs/`. Each takes `MemberOptions` as KEY=VALUE arguments,
// writes the events of `history.ts` after its group id, and closes when its standard input ends.

import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Journal } from "./journal.ts";

export interface MemberOptions {
  readonly bootstrap: string;
  readonly group: string;
  /** The `client.id`. */
  readonly name: string;
  /** Exactly one of `topic` and `pattern` is set. */
  readonly topic?: string;
  /** Matches whole topic names, and has no anchors. */
  readonly pattern?: string;
  /** The `group.instance.id`. */
  readonly instance?: string;
  /** A topic to which the member writes `PARTITION OFFSET` of each record, in transactions. */
  readonly output?: string;
  /** Java and librdkafka only: the member uses the classic protocol, with this assignor. */
  readonly classic?: string;
  /** Java, librdkafka and aiokafka only: `auto.offset.reset`. Default: `earliest`. */
  readonly reset?: string;
}

export interface Member {
  /** Resolves when the member has exited: with its error output if it failed. */
  readonly exited: Promise<string | undefined>;
  close(): void;
  kill(): void;
}

export type StartMember = (options: MemberOptions) => Member;

/** How much error output is kept, in characters. */
const LOG_KEPT = 3000;

/** Runs each member in a process of its own. */
export function memberProcesses(command: readonly string[], journal: Journal): StartMember {
  return (options) => startProgram([...command, ...argumentsOf(options)], journal);
}

/** Runs all members in one JVM, which saves its startup time. They cannot be killed separately. */
export class SharedJvm implements AsyncDisposable {
  readonly #program: Program;
  readonly #running = new Map<string, (failure: string | undefined) => void>();

  constructor(command: readonly string[], journal: Journal) {
    this.#program = startProgram(command, journal, (line) => {
      const [, id = "", failure] = /^closed (\S+ \S+)(?: (.+))?$/.exec(line) ?? [];
      this.#running.get(id)?.(failure);
    });
    void this.#program.exited.then((log) => {
      for (const resolve of this.#running.values()) resolve(log ?? "The JVM exited");
    });
  }

  readonly start: StartMember = (options) => {
    const id = `${options.group} ${options.name}`;
    const { promise: exited, resolve } = Promise.withResolvers<string | undefined>();
    this.#running.set(id, resolve);
    this.#program.send(`start ${argumentsOf(options).join(" ")}`);
    return {
      exited,
      close: () => this.#program.send(`close ${id}`),
      kill: () => this.#program.kill(),
    };
  };

  async [Symbol.asyncDispose](): Promise<void> {
    this.#program.kill();
    await this.#program.exited;
  }
}

function argumentsOf(options: MemberOptions): string[] {
  return Object.entries(options).map(([key, value]) => `${key}=${value}`);
}

interface Program extends Member {
  send(line: string): void;
}

function startProgram(
  [command = "", ...args]: readonly string[],
  journal: Journal,
  onLog?: (line: string) => void,
): Program {
  const child = spawn(command, args, { stdio: ["pipe", journal.fd, "pipe"] });
  const kill = (): void => void child.kill("SIGKILL");
  process.once("exit", kill);
  let log = "";
  if (child.stderr !== null) {
    createInterface(child.stderr).on("line", (line) => {
      log = `${log}\n${line}`.slice(-LOG_KEPT);
      onLog?.(line);
    });
  }
  // Writing fails if the program has exited, which `exited` reports.
  child.stdin?.on("error", () => undefined);
  const exited = new Promise<string | undefined>((resolve) => {
    child.once("error", (error) => resolve(String(error)));
    child.once("close", (code, signal) => {
      process.off("exit", kill);
      resolve(code === 0 ? undefined : `exit ${code ?? signal}${log}`);
    });
  });
  return {
    exited,
    kill,
    close: () => void child.stdin?.end(),
    send: (line) => void child.stdin?.write(`${line}\n`),
  };
}
