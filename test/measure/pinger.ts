// Asks a node one small thing after another, and leaves the processors to others in between: how
// long the thread that answers is busy with something else.

import { setTimeout as pause } from "node:timers/promises";
import { waitedMs } from "../harness/costs.ts";
import { RawConnection } from "./bench/raw_connection.ts";
import { metadataFrame } from "./bench/requests.ts";
import { threadNamed } from "../harness/faults/slow_calls.ts";

export interface Longest {
  readonly ms: number;
  /** Without what its thread and ours have waited for a processor: other threads had it. */
  readonly ownMs: number;
}

export class Pinger {
  readonly #connection: RawConnection;
  /** Of the thread that answers. */
  readonly #schedule: string;
  private answered: () => void = () => undefined;

  private constructor(connection: RawConnection, schedule: string) {
    this.#connection = connection;
    this.#schedule = schedule;
  }

  /** `thread`: who answers there, by its name. */
  static async open(
    { port, pid, thread }: { readonly port: number; readonly pid: number; readonly thread: string },
  ): Promise<Pinger> {
    let pinger: Pinger | undefined;
    const connection = await RawConnection.open({ host: "127.0.0.1", port }, {
      answered: () => pinger?.answered(),
      caughtUp: () => undefined,
      broken: (error) => {
        throw error;
      },
    });
    const schedule = `/proc/${pid}/task/${await threadNamed(pid, thread)}/schedstat`;
    return (pinger = new Pinger(connection, schedule));
  }

  async longestUntil(isOver: () => boolean): Promise<Longest> {
    const longest = { ms: 0, ownMs: 0 };
    while (!isOver()) {
      const waited = this.#waitedMs();
      const from = performance.now();
      await new Promise<void>((resolve) => {
        this.answered = resolve;
        this.#connection.send(metadataFrame());
      });
      const ms = performance.now() - from;
      longest.ms = Math.max(longest.ms, ms);
      longest.ownMs = Math.max(longest.ownMs, ms - (this.#waitedMs() - waited));
      await pause(1);
    }
    return longest;
  }

  close(): void {
    this.#connection.close();
  }

  #waitedMs(): number {
    return waitedMs() + waitedMs(this.#schedule);
  }
}
