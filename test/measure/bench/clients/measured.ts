// The process in which one client does what one row says. It does a fifth of it first, which does
// not count: compilers optimize what runs often. Prints the figures as JSON.

import { cpuMs } from "../../../harness/costs.ts";
import type { Figures } from "../results.ts";
import {
  type Driver,
  type DriverSource,
  loadDriver,
  type ReadJob,
  type Style,
  type Terms,
  type WrittenRecord,
} from "./drivers/driver.ts";
import { paceSending } from "./paced.ts";
import type { PacedRow, ReadRow, Row, SendRow } from "./rows.ts";

export interface Job extends Terms {
  readonly source: DriverSource;
  readonly row: Row;
  readonly topic: string;
  /** The broker's process id; null if its costs cannot be read. */
  readonly brokerPid: number | null;
}

const WARM_PART = 0.2;
/** Different records, which calls take in turn. */
const WRITTEN = 10_000;

async function main(job: Job): Promise<Figures> {
  const driver = await loadDriver(job.source);
  const { row } = job;
  switch (row.kind) {
    case "send":
      return await measureSending(driver, job, row);
    case "paced":
      return await measurePaced(driver, job, row);
    case "read":
      return await measureReading(driver, job, row);
  }
}

function writtenTo({ topic, row: { bytes } }: Job): WrittenRecord[] {
  return Array.from({ length: WRITTEN }, (_, i) => ({
    topic,
    key: Buffer.from(`key-${i}`),
    value: Buffer.from(`${i} `.repeat(bytes).slice(0, bytes)),
  }));
}

async function measurePaced(driver: Driver, job: Job, row: PacedRow): Promise<Figures> {
  const written = writtenTo(job);
  const producer = await driver.producer(job);
  await paceSending(producer, written, { ...row, records: Math.ceil(row.records * WARM_PART) });
  const figures = await paceSending(producer, written, row);
  await producer.close();
  return figures;
}

async function measureSending(
  driver: Driver,
  job: Job,
  { perCall, records }: SendRow,
): Promise<Figures> {
  const written = writtenTo(job);
  const calls = Array.from({ length: WRITTEN / perCall }, (_, i) =>
    written.slice(i * perCall, (i + 1) * perCall),
  );
  const producer = await driver.producer(job);
  const send = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) {
      await producer.send(calls[i % calls.length] as WrittenRecord[]);
    }
  };
  const count = records / perCall;
  await send(Math.ceil(count * WARM_PART));
  const costs = new Costs(job);
  await send(count);
  const figures = costs.per(records);
  await producer.close();
  return figures;
}

async function measureReading(
  { readers }: Driver,
  job: Job,
  { style, records, bytes: size }: ReadRow,
): Promise<Figures> {
  const read = readers[style] as NonNullable<Driver["readers"][Style]>;
  const readAll = async (count: number): Promise<Figures> => {
    const costs = new Costs(job);
    const { promise: enough, resolve } = Promise.withResolvers<void>();
    let figures: Figures = {};
    let taken = 0;
    let bytes = 0;
    const take: ReadJob["take"] = (key, value, header) => {
      if (taken === count) return;
      bytes += (key?.length ?? 0) + (value?.length ?? 0) + header.length;
      if (++taken < count) return;
      figures = costs.per(count);
      resolve();
    };
    const group = `bench-${process.pid}-${count}`;
    const { address, isTuned, topic } = job;
    await read({ address, isTuned, topic, group, take, enough });
    if (bytes < count * size) throw new Error(`${count} records had ${bytes} bytes`);
    return figures;
  };
  await readAll(Math.ceil(records * WARM_PART));
  return await readAll(records);
}

/** From its making on. */
class Costs {
  readonly #brokerPid: number | null;
  readonly #beganMs = performance.now();
  readonly #own = process.cpuUsage();
  readonly #brokerMs: number;

  constructor({ brokerPid }: Job) {
    this.#brokerPid = brokerPid;
    this.#brokerMs = brokerPid === null ? 0 : cpuMs(brokerPid);
  }

  per(records: number): Figures {
    const { user, system } = process.cpuUsage(this.#own);
    const seconds = (performance.now() - this.#beganMs) / 1000;
    const pid = this.#brokerPid;
    return {
      "CPU µs/record": (user + system) / records,
      "records/s": records / seconds,
      "peak RSS, MB": process.resourceUsage().maxRSS / 1024,
      ...(pid === null
        ? {}
        : { "broker's CPU µs/record": ((cpuMs(pid) - this.#brokerMs) * 1000) / records }),
    };
  }
}

console.log(JSON.stringify(await main(JSON.parse(process.argv[2] ?? "") as Job)));
// Some clients leave timers behind.
process.exit(0);
