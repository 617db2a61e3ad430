// Runs kafkajs' own specs of producer, consumer and admin with a client, and tells which of those
// that kafkajs passes it fails.

import { existsSync } from "node:fs";
import { cp, readFile, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { startBroker } from "@odradek/testing";
import { removeFolder, root, temporaryFolder } from "../harness/folders.ts";
import { softwareOf } from "../harness/software.ts";
import { type Brokers, createUser, startSpecBrokers } from "./brokers.ts";
import { CLIENTS } from "./bundles.ts";
import { cache, type JestRun, runSpecs } from "./jest.ts";
import {
  type Failure,
  failures,
  missing,
  type Outcomes,
  type Passed,
  table,
  whyDifferent,
  withPassed,
} from "./outcomes.ts";
import { findSpecs } from "./specs.ts";
import { typeProblems } from "./types.ts";

const options = {
  client: { type: "string", default: "odradek" },
  on: { type: "string" },
  tls: { type: "string" },
  sasl: { type: "string" },
  of: { type: "string", default: "ours" },
  messages: { type: "boolean", default: false },
  named: { type: "string" },
  sample: { type: "boolean", default: false },
  workers: { type: "string", default: "1" },
} as const;

/** The most lines shown of a failed spec's output. */
const LINES_MAX = 12;
/** The part of its stack that tells nothing. */
const OF_TOOLS = /^ +at .*(\/node_modules\/|node:internal)/;

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({ allowPositionals: true, options });
  const client = CLIENTS.find((name) => name === values.client);
  if (client === undefined) throw new Error(`--client is one of ${CLIENTS.join(", ")}`);
  const folder = await temporaryFolder("kafkajs");
  try {
    const sources = values.sample ? await writeSample(folder) : kafkajsSources();
    const specs = await findSpecs(sources, positionals);
    if (specs.length === 0) throw new Error(`No spec's path contains ${positionals.join(" or ")}`);
    await using brokers = await (values.sample ? startSampleBroker() : brokersOf(values));
    const { places } = brokers;
    const { named, workers } = values;
    const run = { sources, specs, client, places, named, workers: Number(workers), folder };
    const outcomes = await runSpecs(run);
    console.log(table(outcomes));
    if (values.messages || values.sample) failures(outcomes).forEach(tell);
    if (values.sample) {
      const [only] = Object.values(outcomes).flatMap((file) => Object.values(file));
      return only?.status === "passed" ? 0 : 1;
    }
    // What kafkajs has passed on these brokers in earlier runs.
    const path = join(cache, `passed_on_${softwareOf(values.of).kind}.json`);
    const passed: Passed = existsSync(path) ? JSON.parse(await readFile(path, "utf8")) : {};
    if (client === "kafkajs") {
      await writeFile(path, JSON.stringify(withPassed(passed, outcomes), null, 2));
      return 0;
    }
    const worse = await failingAlone(run, passed, outcomes);
    if (!values.messages) worse.forEach(tell);
    console.log(`\n${worse.length} specs fail that kafkajs passes`);
    if (positionals.length > 0) return worse.length === 0 ? 0 : 1;
    const problems = await typeProblems(sources, folder);
    console.log(problems === "" ? "its types compile, too" : problems);
    return worse.length === 0 && problems === "" ? 0 : 1;
  } finally {
    await removeFolder(folder);
  }
}

async function startSampleBroker(): Promise<Brokers> {
  const broker = await startBroker();
  const places = { plain: [broker.address], tls: [], sasl: [] };
  return { places, [Symbol.asyncDispose]: () => broker.close() };
}

function kafkajsSources(): string {
  const sources = resolve(process.env["KAFKAJS_SRC"] ?? "");
  if (existsSync(join(sources, "src", "admin"))) return sources;
  throw new Error("KAFKAJS_SRC has to name a folder with the sources of kafkajs 2.2.4");
}

/** Returns a copy of the npm package of kafkajs, which has no specs, with one spec of ours. */
async function writeSample(folder: string): Promise<string> {
  const sources = join(folder, "sources");
  await cp(join(root, "node_modules", "kafkajs"), sources, { recursive: true });
  const spec = join(sources, "src", "consumer", "sample.spec.js");
  await cp(join(import.meta.dirname, "sample.spec.cjs"), spec);
  return sources;
}

/**
 * The specs that kafkajs passes and the client fails, twice: some of them wait for a fixed time, or
 * for brokers that are busy.
 */
async function failingAlone(
  run: JestRun,
  passed: Passed,
  outcomes: Outcomes,
): Promise<readonly Failure[]> {
  const name = new RegExp(run.named ?? "");
  const worse: Failure[] = [];
  for (const one of missing(passed, outcomes).filter(({ spec }) => name.test(spec))) {
    const why = whyDifferent(one);
    if (why === undefined) worse.push(one);
    else console.log(`different on purpose, since ${why}: ${one.spec}`);
  }
  if (worse.length === 0) return worse;
  const specs = [...new Set(worse.map(({ file }) => file))];
  const second = await runSpecs({ ...run, specs });
  const hasPassed = ({ file, spec }: Failure) => second[file]?.[spec]?.status === "passed";
  for (const one of worse.filter(hasPassed)) console.log(`passed when tried again: ${one.spec}`);
  return worse.filter((one) => !hasPassed(one));
}

async function brokersOf({
  on,
  tls,
  sasl,
  of,
}: {
  readonly on?: string;
  readonly tls?: string;
  readonly sasl?: string;
  readonly of: string;
}): Promise<Brokers> {
  if (on === undefined) return await startSpecBrokers(softwareOf(of));
  const list = (addresses = ""): string[] => addresses.split(",").filter((one) => one !== "");
  const places = { plain: list(on), tls: list(tls), sasl: list(sasl) };
  if (places.sasl.length > 0) await createUser(places);
  return { places, [Symbol.asyncDispose]: async () => undefined };
}

/** What many specs say is told once. */
function tell({ file, spec, message }: Failure, i: number, all: readonly Failure[]): void {
  const isRepeated = message === all[i - 1]?.message;
  const said = message.split("\n").filter((line) => !OF_TOOLS.test(line));
  const lines = isRepeated ? ["(the same)"] : said.slice(0, LINES_MAX);
  console.log(`\n${file}\n  ${spec}\n    ${lines.join("\n    ")}`);
}

try {
  process.exit(await main());
} catch (error) {
  console.error(`kafkajs_specs: ${reason(error)}`);
  process.exit(2);
}
