// What a call from one reactor to another costs: CPU time of both threads for a round trip,
// by messages and by rings in shared memory, with more and less in flight at once.

import { once } from "node:events";
import { parseArgs } from "node:util";
import { MessageChannel, Worker } from "node:worker_threads";
import { ringBuffer } from "@odradek/broker/reactors/ring/ring";
import { wholeNumber } from "../harness/command_line.ts";
import { median } from "../harness/statistics.ts";
import type { CallsToMake, ReactorStart } from "./reactor_thread.ts";

const THREAD = new URL("reactor_thread.ts", import.meta.url);
const RING_BYTES = 1 << 20;
const IN_FLIGHT = [1, 4, 20];
const WIDTH = 15;
/** Round trips before anything counts: until all is compiled. */
const WARM_UP = 30_000;

/** Two reactors, of which the first asks. */
class ReactorPair {
  readonly name: string;
  readonly #threads: readonly Worker[];

  /** `idleTurns` undefined: they call each other by messages. */
  constructor(idleTurns: number | undefined) {
    this.name = idleTurns === undefined ? "messages" : `ring, ${idleTurns} idle turns`;
    const rings =
      idleTurns === undefined
        ? undefined
        : ([ringBuffer(RING_BYTES), ringBuffer(RING_BYTES)] as const);
    const [calls, wakes] = [new MessageChannel(), new MessageChannel()];
    this.#threads = [0, 1].map((number) => {
      const ports = [calls, wakes].map((one) => (number === 0 ? one.port1 : one.port2));
      const workerData = { number, ports, rings, idleTurns } as unknown as ReactorStart;
      return new Worker(THREAD, { workerData, transferList: ports });
    });
  }

  /** CPU time of a round trip, µs. */
  async measure(calls: CallsToMake): Promise<number> {
    const [asking] = this.#threads;
    const before = process.cpuUsage();
    const done = once(asking as Worker, "message");
    asking?.postMessage(calls);
    await done;
    const { user, system } = process.cpuUsage(before);
    return (user + system) / calls.count;
  }

  async end(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.terminate()));
  }
}

async function main(rounds: number, idleTurns: readonly number[]): Promise<void> {
  const pairs = [undefined, ...idleTurns].map((turns) => new ReactorPair(turns));
  for (const call of ["append", "fetch"] as const) {
    for (const pair of pairs) await pair.measure({ call, inFlight: 20, count: WARM_UP });
  }
  console.log(`CPU time of a round trip, µs: median of ${rounds} rounds (and the least)`);
  console.log(
    ["".padEnd(26), ...IN_FLIGHT.map((count) => `${count} in flight`.padStart(WIDTH))].join(""),
  );
  for (const call of ["append", "fetch"] as const) {
    const rows = pairs.map((pair) => ({ pair, times: IN_FLIGHT.map((): number[] => []) }));
    for (let round = 0; round < rounds; round++) {
      for (const { pair, times } of rows) {
        for (const [i, inFlight] of IN_FLIGHT.entries()) {
          times[i]?.push(await pair.measure({ call, inFlight, count: 2000 * inFlight }));
        }
      }
    }
    for (const { pair, times } of rows) {
      const columns = times.map((all) => cell(all));
      console.log([`${call}, ${pair.name}`.padEnd(26), ...columns].join(""));
    }
  }
  await Promise.all(pairs.map((pair) => pair.end()));
}

/** Others on the machine make it more, never less. */
function cell(times: readonly number[]): string {
  return `${median(times).toFixed(1)} (${Math.min(...times).toFixed(1)})`.padStart(WIDTH);
}

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "9" },
    "idle-turns": { type: "string", default: "3" },
  },
});
const idleTurns = values["idle-turns"].split(",");
await main(
  wholeNumber("--rounds", values.rounds, 1),
  idleTurns.map((text) => wholeNumber("--idle-turns", text, 0)),
);
