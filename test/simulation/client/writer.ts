// An application that produces the input. It reuses every argument as soon as a call returns, and
// restarts often, because the first calls of a producer are those that wait.

import { type Producer, topic } from "@odradek/client";
import { between, oneOf } from "../workload/chances.ts";
import { ClientProcess } from "./client_process.ts";
import type { Model } from "./model.ts";
import { INPUT, type Input } from "./topics.ts";

const RAW_INPUT = topic(INPUT.name);
const RECORDS_PER_CALL_MAX = 12;

interface MutableRecord {
  key: string;
  value: { id: number };
  headers: { key: string; value: string }[];
}

export async function runWriter(model: Model, name: string): Promise<void> {
  for (let life = 1; !model.ending.aborted; life++) {
    await new Writer(model, { name, life }).run();
  }
}

class Writer {
  readonly #model: Model;
  readonly #process: ClientProcess;
  readonly #producer: Producer;
  readonly #keys: readonly string[];
  readonly #buffer = Buffer.alloc(32);
  #pendingCalls = 0;

  constructor(model: Model, { name, life }: { readonly name: string; readonly life: number }) {
    this.#model = model;
    this.#process = new ClientProcess(model, `${name}.${life}`);
    this.#keys = Array.from({ length: model.plan.keysPerWriter }, (_, i) => `${name}/${i}`);
    const { kafka, random } = this.#process;
    this.#producer = kafka.producer({
      lingerMs: oneOf(random, [0, 50]),
      bufferBytesMax: oneOf(random, [300, 1_000_000]),
      deliveryTimeoutMs: 6000,
      topicTimeoutMs: 6000,
    });
  }

  async run(): Promise<void> {
    const { world, ending } = this.#model;
    const process = this.#process;
    const calls = [this.#sendBuffer, this.#sendObject, this.#sendArray, this.#sendAsync];
    for (let left = between(process.random, 3, 15); left > 0 && !ending.aborted; left--) {
      await process.sleep(0, process.random.below(3) === 0 ? 0 : 2500);
      oneOf(process.random, calls).call(this);
    }
    // A signal handler and a `finally` block both close the producer.
    void this.#producer.close();
    await this.#producer.close();
    await process.sleep(0, 0);
    const pending = this.#pendingCalls;
    const message = `close() of ${process.name} returned with ${pending} calls pending`;
    world.expect(pending === 0, "termination", () => message);
    await process.kafka.close();
    process.exit();
  }

  #sendBuffer(): void {
    const record = this.#newRecord();
    const value = this.#buffer.subarray(0, this.#buffer.write(JSON.stringify(record.value)));
    this.#track([record], this.#producer.send(RAW_INPUT, { ...record, value }));
    this.#buffer.fill(" ").write('{"id":0}');
    overwrite(record);
  }

  #sendObject(): void {
    const record = this.#newRecord();
    const { clock, random } = this.#process;
    const abort = new AbortController();
    const isAborted = random.below(4) === 0;
    if (isAborted) clock.schedule(random.below(20), () => abort.abort());
    const sent = this.#producer.send(INPUT, record, { signal: abort.signal });
    this.#track([record], sent, isAborted);
    overwrite(record);
  }

  #sendArray(): void {
    const records = this.#newRecords();
    this.#track(records, this.#producer.sendAll(INPUT, records));
    for (const record of records.splice(0)) overwrite(record);
  }

  /** An asynchronous serde may read the value at any time, so only the array is reused. */
  #sendAsync(): void {
    const encode = async (value: Input): Promise<string> => {
      await this.#process.sleep(0, 20);
      return JSON.stringify(value);
    };
    const slowInput = topic(INPUT.name, { value: { encode, decode: INPUT.value.decode } });
    const records = this.#newRecords();
    this.#track(records, this.#producer.sendAll(slowInput, records));
    records.length = 0;
  }

  #newRecords(): MutableRecord[] {
    const length = between(this.#process.random, 1, RECORDS_PER_CALL_MAX);
    return Array.from({ length }, () => this.#newRecord());
  }

  #newRecord(): MutableRecord {
    const key = oneOf(this.#process.random, this.#keys);
    const id = this.#model.writes.add(key);
    return { key, value: { id }, headers: [{ key: "id", value: `${id}` }] };
  }

  #track(records: readonly MutableRecord[], call: Promise<unknown>, mayFail = false): void {
    const { world, writes, disturbances } = this.#model;
    const { name, clock } = this.#process;
    const ids = records.map(({ value }) => value.id);
    const sinceMs = clock.monotonic();
    const rejected = (error: unknown): void => {
      this.#model.note(name, "send rejected", `${ids}: ${error}`);
      const isExcused = mayFail || disturbances.affected(name, sinceMs);
      world.expect(isExcused, "no_bugs", () => `A send failed without a fault: ${error}`);
    };
    this.#pendingCalls++;
    void call.then(() => writes.acknowledge(ids), rejected).finally(() => this.#pendingCalls--);
  }
}

function overwrite(record: MutableRecord): void {
  record.key = "overwritten";
  record.value.id = 0;
  for (const header of record.headers.splice(0)) header.value = "overwritten";
}
