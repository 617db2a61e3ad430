// Replays the recorded calls of browser tabs in a process of its own, at the lowest priority. In
// the producer's process they would delay the producer, which a browser elsewhere does not.

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { constants, setPriority } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { runInBackground } from "@odradek/native/process/background";
import { ConsoleClient } from "../../console/secured.ts";

export interface RecordedCall {
  readonly atMs: number;
  readonly name: string;
  readonly input: object;
}

export class Replayer implements Disposable {
  readonly #child: ChildProcess;

  constructor(url: string) {
    this.#child = fork(import.meta.filename, [url]);
  }

  /** Resolves with the time at which each call ended, like its `atMs`. Rejects if one fails. */
  async replay(calls: readonly RecordedCall[]): Promise<readonly number[]> {
    this.#child.send(calls);
    const [result] = (await once(this.#child, "message")) as [number[] | string];
    if (typeof result === "string") throw new Error(result);
    return result;
  }

  [Symbol.dispose](): void {
    this.#child.kill();
  }
}

if (import.meta.main) {
  setPriority(constants.priority.PRIORITY_LOW);
  runInBackground();
  const client = new ConsoleClient(process.argv[2] ?? "");
  const send = async ({ atMs, name, input }: RecordedCall): Promise<void> => {
    await delay(atMs);
    const { status, body } = await client.post(name, input);
    if (status !== 200) throw new Error(`${name} failed with ${status}: ${body}`);
  };
  process.on("message", (calls: readonly RecordedCall[]) => {
    const originMs = performance.now();
    Promise.all(calls.map((call) => send(call).then(() => performance.now() - originMs))).then(
      (endsMs) => process.send?.(endsMs),
      (error: Error) => process.send?.(error.message),
    );
  });
  process.on("disconnect", () => process.exit());
}
