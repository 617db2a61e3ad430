// Compares the CPU time of the Avro serde with that of avsc, in interleaved rounds on one thread.
// The serde's time includes the schema id and the lookup of its schema; avsc's does not.

import { deepStrictEqual } from "node:assert";
import { avro } from "@odradek/serdes";
import { MemoryRegistry, ORDERS } from "@odradek/serdes/testing/memory_registry";
import avsc from "avsc";
import { AVRO_SAMPLES, type AvroSample } from "./samples.ts";
import { forPrecision, passesTarget } from "../../../harness/verdicts.ts";

const RATIO_MAX = 1.5;
const ROUNDS = { warmUp: 3, measured: 11 };
const CALLS_PER_ROUND = forPrecision(10_000);
const VALUES = 100;

type Operation = (index: number) => unknown;

interface Contest {
  readonly name: string;
  readonly ours: Operation;
  readonly theirs: Operation;
}

async function contestsOf({ name, schema, valueAt }: AvroSample): Promise<Contest[]> {
  const serde = avro(new MemoryRegistry().client(), schema);
  const type = avsc.Type.forSchema(schema as avsc.Schema);
  const made = Array.from({ length: VALUES }, (_, index) => valueAt(index));
  const values = JSON.parse(JSON.stringify(made)) as object[];
  const records = (await Promise.all(values.map((one) => serde.encode(one, ORDERS)))) as Buffer[];
  const payloads = values.map((value) => type.toBuffer(value));
  deepStrictEqual(
    records.map((bytes) => bytes.subarray(5)),
    payloads,
  );
  deepStrictEqual(await Promise.all(records.map((bytes) => serde.decode(bytes, ORDERS))), values);
  const label = `${name}, ${Math.round(Buffer.concat(payloads).length / VALUES)} bytes`;
  return [
    {
      name: `encode ${label}`,
      ours: (index) => serde.encode(values[index], ORDERS),
      theirs: (index) => type.toBuffer(values[index]),
    },
    {
      name: `decode ${label}`,
      ours: (index) => serde.decode(records[index] as Buffer, ORDERS),
      theirs: (index) => type.fromBuffer(payloads[index] as Buffer),
    },
  ];
}

function microsPerCall(operation: Operation): number {
  const start = process.threadCpuUsage();
  for (let call = 0; call < CALLS_PER_ROUND; call++) operation(call % VALUES);
  const { user, system } = process.threadCpuUsage(start);
  return (user + system) / CALLS_PER_ROUND;
}

/** The kernel may count CPU time in ticks of several ms, so the rounds are averaged. */
function measure(contests: readonly Contest[]): ReadonlyMap<Operation, number> {
  const operations = contests.flatMap(({ ours, theirs }) => [ours, theirs]);
  const means = new Map<Operation, number>();
  for (let round = -ROUNDS.warmUp; round < ROUNDS.measured; round++) {
    for (const operation of operations.reverse()) {
      const share = microsPerCall(operation) / ROUNDS.measured;
      if (round >= 0) means.set(operation, (means.get(operation) ?? 0) + share);
    }
  }
  return means;
}

const contests = (await Promise.all(AVRO_SAMPLES.map(contestsOf))).flat();
const means = measure(contests);
console.log("| CPU time in µs | @odradek/serdes | avsc | ratio |\n|---|---|---|---|");
for (const contest of contests) {
  const [ours = 0, theirs = 0] = [means.get(contest.ours), means.get(contest.theirs)];
  const cells = [ours, theirs, ours / theirs].map((number) => number.toFixed(2));
  console.log(`| ${contest.name} | ${cells.join(" | ")} |`);
  if (!passesTarget(contest.name, ours / theirs <= RATIO_MAX)) process.exitCode = 1;
}
if (process.exitCode === 1) console.error(`A ratio is above the target of ${RATIO_MAX}`);
