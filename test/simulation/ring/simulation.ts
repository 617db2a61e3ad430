// Two reactors and the rings between them: their own code in two threads, which take turns. So the
// seed may let the other one go on between any two accesses to the memory that they share, and
// what failed once fails again.

import { MessageChannel, Worker } from "node:worker_threads";
import { seededRandom } from "@odradek/base";
import { ringBuffer } from "@odradek/broker/reactors/ring/ring";
import { plantedHere } from "../planted/planted_bug.ts";
import type { Outcome, SeedOptions } from "../run/outcome.ts";
import { type Life, type Lived, Side } from "./side.ts";
import { TURNS_BYTES } from "./turns.ts";

let other: Worker | undefined;

/** One after the other. */
export async function simulateRing(seed: number, { print }: SeedOptions = {}): Promise<Outcome> {
  other ??= new Worker(new URL("other_side.ts", import.meta.url), {
    workerData: { bug: plantedHere() },
  });
  const random = seededRandom(seed);
  const bytes = 1024 << random.below(4);
  // A few laps below the change of sign, or below the return to 0.
  const start = (): number => 2 ** (31 + random.below(2)) - bytes * (1 + random.below(20));
  const life: Life = {
    seed,
    rings: [ringBuffer(bytes, start()), ringBuffer(bytes, start())],
    turns: new SharedArrayBuffer(TURNS_BYTES),
  };
  const { port1, port2 } = new MessageChannel();
  const ended = new Promise<Lived>((resolve, reject) => {
    other?.once("message", resolve).once("error", reject);
  });
  other.ref();
  other.postMessage({ life, port: port2 }, [port2]);
  const lives = [await new Side(life, port1, 0).live(), await ended];
  port1.close();
  other.removeAllListeners("message").removeAllListeners("error");
  other.unref();
  lives.forEach((one, side) => print?.(`reactor ${side}: ${JSON.stringify(one)}`));
  return outcomeOf(seed, lives);
}

function outcomeOf(seed: number, lives: readonly Lived[]): Outcome {
  const sum = (count: (lived: Lived) => number) => lives.reduce((all, one) => all + count(one), 0);
  return {
    seed,
    simulatedMs: 0,
    faults: sum(({ isStopped }) => (isStopped ? 1 : 0)),
    acknowledged: sum(({ answered }) => answered),
    read: sum(({ handedOver }) => handedOver),
    starts: 2,
    powerLosses: 0,
    failure: lives.find(({ failure }) => failure !== undefined)?.failure,
  };
}
