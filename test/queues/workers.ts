// The worker processes of a run, which restart when they are killed.

import { fileURLToPath } from "node:url";
import { RestartedProgram } from "../harness/restarted_program.ts";
import { type HistoryFile, now } from "./workload.ts";

export interface WorkersOptions {
  readonly count: number;
  readonly addresses: string;
  readonly folder: string;
  readonly history: HistoryFile;
}

const PROGRAM = fileURLToPath(new URL("worker.ts", import.meta.url));

export class Workers {
  /** Accepts and rejects that were confirmed and reported. */
  completed = 0;
  killed = 0;
  readonly #history: HistoryFile;
  readonly #programs: RestartedProgram[];
  /** The name of each program's current process; undefined while it starts. */
  readonly #names: (string | undefined)[];
  /** When each program last completed a record. */
  readonly #activeAt: number[];

  constructor({ count, addresses, folder, history }: WorkersOptions) {
    const command = [process.execPath, ...process.execArgv, PROGRAM, addresses, folder];
    this.#history = history;
    // Each program listens for the exit of this process.
    process.setMaxListeners(process.getMaxListeners() + count);
    this.#names = Array.from({ length: count }, () => undefined);
    this.#activeAt = this.#names.map(() => 0);
    this.#programs = this.#names.map((_, index) => {
      const take = (line: string): void => this.#take(index, line);
      return new RestartedProgram({ name: `worker ${index}`, command, take });
    });
  }

  get areStarted(): boolean {
    return this.#names.every((name) => name !== undefined);
  }

  /** Unexpected exits. */
  get failures(): string[] {
    return this.#programs.flatMap(({ failures }) => failures);
  }

  /** Sends SIGKILL to the workers that were active last, so that they probably hold records. */
  kill(count: number): void {
    const running = [...this.#names.keys()].filter((index) => this.#names[index] !== undefined);
    running.sort((a, b) => (this.#activeAt[b] ?? 0) - (this.#activeAt[a] ?? 0));
    for (const index of running.slice(0, count)) {
      const [holder, since] = [this.#names[index], now()];
      this.#programs[index]?.kill();
      this.#history.add({ type: "ok", op: "unlock", process: "test", holder, since });
      this.#names[index] = undefined;
      this.killed++;
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.stop()));
  }

  #take(index: number, line: string): void {
    if (line.startsWith("worker")) this.#names[index] = line;
    else {
      this.completed += Number(line);
      this.#activeAt[index] = now();
    }
  }
}
