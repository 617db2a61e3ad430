// The worker processes of a run, which restart when they are killed.

import { fileURLToPath } from "node:url";
import { RestartedProgram } from "../harness/restarted_program.ts";
import type { AttemptEvent } from "./judge.ts";

const PROGRAM = fileURLToPath(new URL("worker.ts", import.meta.url));

export class Workers {
  readonly events: AttemptEvent[] = [];
  killed = 0;
  readonly #programs: RestartedProgram[];
  /** For each program, the number of events of all workers at its last one. */
  readonly #activeAt: number[];

  constructor(count: number, addresses: string) {
    const command = [process.execPath, ...process.execArgv, PROGRAM, addresses];
    // Each program listens for the exit of this process.
    process.setMaxListeners(process.getMaxListeners() + count);
    this.#activeAt = Array.from({ length: count }, () => 0);
    this.#programs = this.#activeAt.map((_, index) => {
      const take = (line: string): void => {
        this.#activeAt[index] = this.events.push(JSON.parse(line) as AttemptEvent);
      };
      return new RestartedProgram({ name: `worker ${index}`, command, take });
    });
  }

  /** Unexpected exits. */
  get failures(): string[] {
    return this.#programs.flatMap(({ failures }) => failures);
  }

  /** Sends SIGKILL to the workers that were active last, so that they probably hold jobs. */
  kill(count: number): void {
    const active = this.#activeAt;
    const order = [...active.keys()].sort((a, b) => (active[b] ?? 0) - (active[a] ?? 0));
    for (const index of order.slice(0, count)) {
      this.#programs[index]?.kill();
      this.killed++;
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.stop()));
  }
}
