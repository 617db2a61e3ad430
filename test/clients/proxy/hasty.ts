// A program that never awaits what it sends, with little memory, while brokers do not answer. It
// goes on for a while after the client has refused a record, and then waits for all that was taken.

import { once } from "node:events";
import { getHeapStatistics } from "node:v8";
import { patiently } from "./connection.ts";
import { answer } from "./child.ts";

export interface HastyReport {
  readonly sent: number;
  readonly written: number;
  readonly refused: number;
  /** What the client says when it refuses a record; undefined: it has refused none. */
  readonly refusal: string | undefined;
  readonly heapBytesMost: number;
  readonly heapBytesMax: number;
}

/** More than brokers take in one turn of the event loop. */
const TURN_RECORDS = 20_000;
const TURNS_MAX = 100;
const TURNS_AFTER_REFUSAL = 5;
/** Small, so that the calls take more memory than the records. */
const VALUE = "in haste";

const [addresses = "", topic = ""] = process.argv.slice(2);
const cluster = patiently(addresses);
const producer = cluster.producer();
await producer.send({ topic, value: VALUE });
answer("ready");
await once(process, "message");
let [sent, written, refused, heapBytesMost] = [0, 0, 0, 0];
let refusal: string | undefined;
for (let turns = 0, left = TURNS_AFTER_REFUSAL; turns < TURNS_MAX && left > 0; turns++) {
  for (let i = 0; i < TURN_RECORDS; i++) {
    producer.send({ topic, value: VALUE }).then(
      () => written++,
      (error: Error) => {
        refused++;
        refusal ??= error.message;
      },
    );
  }
  sent += TURN_RECORDS;
  await new Promise((resolve) => setImmediate(resolve));
  heapBytesMost = Math.max(heapBytesMost, process.memoryUsage().heapUsed);
  if (refusal !== undefined) left--;
}
await producer.close();
cluster.close();
const { heap_size_limit: heapBytesMax } = getHeapStatistics();
const report: HastyReport = { sent, written, refused, refusal, heapBytesMost, heapBytesMax };
answer(report, true);
