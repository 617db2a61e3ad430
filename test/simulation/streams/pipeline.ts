// The applications of the fault tests, here and in test/streams/kills.ts. A seed generates one:
//
//   clicks ─▶ count per user ─▶ shuffle ─▶ stage ─▶ shuffle ─▶ stage …
//
// A stage is a window, or a stream or as-of join with another topic, which may be shuffled too. All
// have the guide's grace. Their results must equal those of the test driver.

import { type Random, seededRandom } from "@odradek/base";
import {
  type Cluster,
  type CommittedOffset,
  json,
  OFFSET_TIMES,
  type Producer,
  Rejected,
  type Topic,
  type TypedRecord,
  text,
  topic,
  unwrap,
} from "@odradek/client";
import {
  aggregate,
  aggregates,
  hopping,
  repartition,
  type StreamContext,
  type StreamTopology,
  session,
  sliding,
  store,
  testDriver,
  topology,
  tumbling,
} from "@odradek/streams";
import { timeOf } from "../../../packages/streams/group/commit_metadata.ts";
import type { CommittedTime } from "../../../packages/streams/time/group_time.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { oneOf } from "../workload/chances.ts";

export const PARTITIONS = 3;
const graceMs = 5000;
const POISON_INTERVAL = 47;
const WINDOWS = {
  tumbling: tumbling({ sizeMs: 60_000, graceMs }),
  hopping: hopping({ sizeMs: 60_000, advanceMs: 40_000, graceMs }),
  sliding: sliding({ sizeMs: 10_000, graceMs }),
  session: session({ gapMs: 10_000, graceMs }),
};
const KINDS = [
  "tumbling",
  "hopping",
  "sliding",
  "session",
  "inner",
  "left",
  "outer",
  "as-of",
  "as-of",
] as const;

/** A click with a null value is a tick, which passes through all stages. */
interface Reading {
  readonly n: number;
  readonly at?: number;
}
type Readings = Topic<string, Reading>;
const serdes = { value: json<Reading>() };
const CLICKS: Readings = topic("clicks", serdes);

export interface PipelineShape {
  readonly stages: readonly { kind: (typeof KINDS)[number]; shufflesSide?: boolean }[];
  readonly keyCount: number;
  /** The first stage reads the clicks without a shuffle. */
  readonly isDirect: boolean;
  /** The event time is in the payload. */
  readonly extractsTime: boolean;
}

export function generateShape(random: Random): PipelineShape {
  const { below } = random;
  const stage = () => ({ kind: oneOf(random, KINDS), shufflesSide: below(2) === 0 });
  const isDirect = below(4) === 0;
  const stages = Array.from({ length: isDirect ? 2 : 1 + below(3) }, stage);
  return { stages, keyCount: 12, isDirect, extractsTime: below(2) === 0 };
}

function sideOf(stage: number): Readings {
  return topic(`side-${stage}`, serdes);
}

function inputsOf({ stages }: PipelineShape): Readings[] {
  return [CLICKS, ...stages.flatMap(({ kind }, i) => (kind in WINDOWS ? [] : sideOf(i)))];
}

/** `lookUp` stands for a call to another service. */
export function pipeline(
  id: string,
  shape: PipelineShape,
  lookUp?: () => Promise<void>,
): StreamTopology {
  const { stages, keyCount, isDirect, extractsTime } = shape;
  const built = topology(id);
  const clicks = store("clicks", { value: json<number>() });
  const inputs = stages.map((_, i) => {
    const from = stages
      .slice(0, i)
      .flatMap(({ kind }, j) => (kind === "inner" ? [] : `stage-${j}`));
    return i === 0 && isDirect ? CLICKS : repartition(`shuffle-${i}`, { ...serdes, from });
  });
  const emitterTo =
    (next: Readings | undefined): Emitter =>
    async ({ key, label, n }, { send }) => {
      if (n % 4 === 0) await lookUp?.();
      send({ topic: `${id}.results`, key, value: `${label} ${n}` });
      if (next) send(next, { key: `k${n % keyCount}`, value: { n: n % 100_003 } });
    };
  const emitCount = emitterTo(isDirect ? undefined : inputs[0]);
  built.on(CLICKS, { clicks }, async ({ key, value }, context) => {
    if (value === null) return;
    const count = (context.state.clicks.get() ?? 0) + 1;
    await emitCount({ key, label: "click", n: value.n + count }, context);
    context.state.clicks.set(count);
    if (value.n % POISON_INTERVAL === 0) throw new Rejected("poison");
  });
  for (const [index, input] of inputs.entries()) {
    built.on(inputs[index - 1] ?? CLICKS, {}, ({ key, value }, { send }) => {
      if (value === null && input !== CLICKS) send(input, { key, value });
    });
    addStage(built, shape, { index, input, emit: emitterTo(inputs[index + 1]) });
  }
  if (extractsTime)
    for (const one of inputsOf(shape)) built.timestamps(one, ({ value }) => value?.at);
  return built;
}

type Emitter = (
  result: { key: string | null; label: string; n: number },
  context: StreamContext,
) => Promise<void>;

function addStage(
  built: StreamTopology,
  { stages, keyCount }: PipelineShape,
  { index, input, emit }: { index: number; input: Readings; emit: Emitter },
): StreamTopology {
  const { kind, shufflesSide } = stages[index] as PipelineShape["stages"][number];
  const name = `stage-${index}`;
  if (kind !== "inner" && kind !== "left" && kind !== "outer" && kind !== "as-of") {
    const sums = aggregate(name, {
      ...aggregates.sum,
      window: WINDOWS[kind],
      onClose: ({ key, start, end, value }, context) =>
        emit({ key, label: `${name} ${start}-${end}`, n: value }, context),
      onLate,
    });
    return built.on(input, { sums }, ({ value }, { state }) => value && state.sums.add(value.n));
  }
  const right = shufflesSide ? repartition(`side-${index}`, serdes) : sideOf(index);
  if (shufflesSide) {
    built.on(sideOf(index), {}, ({ key, value }, { send }) =>
      send(right, { key: `k${(Number(key?.slice(1)) + 1) % keyCount}`, value }),
    );
  }
  const options = { left: input, right, graceMs, onLate };
  const paired = (
    pair: { key: string | null; left: Reading | null; right: Reading | null },
    context: StreamContext,
  ) =>
    emit(
      { key: pair.key, label: name, n: 31 * (pair.left?.n ?? 0) + (pair.right?.n ?? 0) },
      context,
    );
  return kind === "as-of"
    ? built.joinAsOf(name, { ...options, type: "left" }, paired)
    : built.join(name, { ...options, type: kind, beforeMs: 2000, afterMs: 20_000 }, paired);
}

function onLate(): never {
  throw new Rejected("A record is late");
}

/** Writes the input to the cluster and to a test driver. */
export class ClickSource {
  readonly #below: (bound: number) => number;
  readonly #shape: PipelineShape;
  readonly #written: [Readings, TypedRecord<string, Reading>[]][] = [];
  /** The timestamp of records whose event time is in the payload. */
  readonly #unusedTimestamp: number;
  #timeMs = 0;

  constructor(seed: number, shape: PipelineShape, unusedTimestamp = 1) {
    this.#unusedTimestamp = unusedTimestamp;
    this.#below = seededRandom(seed).below;
    this.#shape = shape;
  }

  /** Creates the topics for these applications. */
  async prepare(kafka: Cluster, ids: readonly string[]): Promise<void> {
    const names = [
      ...inputsOf(this.#shape).map(({ name }) => name),
      ...ids.flatMap((id) => [`${id}.results`, `${id}.dead`]),
    ];
    const configs = { "retention.ms": "-1" };
    await ensureTopics(
      kafka.admin,
      names.map((name) => ({ name, partitions: PARTITIONS, configs })),
    );
  }

  /** Writes clicks, and half as many records to each other input, disordered by the full grace. */
  async write(producer: Producer, count: number): Promise<void> {
    const below = this.#below;
    const { keyCount, extractsTime } = this.#shape;
    this.#timeMs += below(30_000);
    const record = (): TypedRecord<string, Reading> => {
      const at = this.#timeMs + below(graceMs + 1);
      return {
        key: `k${below(keyCount)}`,
        value: { n: below(100_000), at },
        timestamp: extractsTime ? this.#unusedTimestamp : at,
      };
    };
    await Promise.all(
      inputsOf(this.#shape).map((input) => {
        const records = Array.from({ length: input === CLICKS ? count : count / 2 }, record);
        this.#written.push([input, records]);
        return producer.sendAll(input, records);
      }),
    );
  }

  /** One tick closes all windows, also those of the other partitions. */
  async finish(producer: Producer): Promise<void> {
    const tick = { key: "tick", value: null, timestamp: this.#timeMs + 1e6 };
    this.#written.push([CLICKS, [tick]]);
    await producer.sendAll(CLICKS, [tick]);
  }

  /** The records that the inputs lack or repeat, which is no fault of the application. */
  async inputProblems(kafka: Cluster): Promise<string[]> {
    const problems: string[] = [];
    for (const input of inputsOf(this.#shape)) {
      const idOf = ({ key, value }: TypedRecord<string, Reading>) => JSON.stringify([key, value]);
      const sent = this.#written.flatMap(([{ name }, all]) => (name === input.name ? all : []));
      const unread = Map.groupBy(sent, idOf);
      for await (const batch of kafka.read(input, { until: "end" })) {
        for (const record of batch) {
          if (unread.get(idOf(record))?.pop()) continue;
          problems.push(`${input.name}-${record.partition} has a duplicate at ${record.offset}`);
        }
      }
      for (const [id, left] of unread) if (left[0]) problems.push(`${input.name} lacks ${id}`);
    }
    return problems;
  }

  /** The results of the test driver, in the format of `readResults`. */
  async expected(): Promise<string[]> {
    const driver = testDriver(pipeline("driver", this.#shape));
    const lines: string[] = [];
    for (const [input, records] of this.#written) {
      for (const record of records) {
        await driver.send(input, record).catch((error: Error) => {
          if (error.message !== "poison") throw error;
          lines.push(`dead ${record.key} ${JSON.stringify(record.value)} `);
        });
      }
      for (const { key, value, timestamp } of await driver.read(
        topic("driver.results", { value: text }),
      )) {
        lines.push(`results ${key} ${value} ${timestamp}`);
      }
    }
    return lines.sort();
  }
}

/** Whether the application has committed all records and, at the end, closed all windows. */
export async function isDrained({ admin }: Cluster, id: string, isEnd = true): Promise<boolean> {
  const pattern = new RegExp(`^(clicks|side-.|${id}-.*-repartition)$`);
  const inputs = (await admin.listTopics()).filter(({ name }) => pattern.test(name));
  const committed = await admin.listGroupOffsets(id);
  // The ends are read later, so they include the output of these offsets.
  const queries = committed.map((offset) => ({ ...offset, timestamp: OFFSET_TIMES.latest }));
  const ends = [...(await admin.listOffsets(queries))];
  return (
    ends.length === inputs.length * PARTITIONS &&
    !(isEnd && committed.some(hasOpenWindows)) &&
    ends.every(([{ offset }, end]) => offset === unwrap(end).offset)
  );
}

/** The offset as a restore or mirror from another cluster writes it. */
export function asCopied(offset: CommittedOffset): CommittedOffset {
  const metadata = offset.metadata.replace(/("origin"|"sentTo"):"\w+"/g, '$1:"other"');
  return { ...offset, metadata };
}

function hasOpenWindows(offset: CommittedOffset): boolean {
  return (timeOf(offset) as CommittedTime).completed !== undefined;
}

/** The committed results and dead letters, sorted. */
export async function readResults(kafka: Cluster, id: string): Promise<string[]> {
  const lines: string[] = [];
  for (const name of ["results", "dead"]) {
    const output = topic(`${id}.${name}`, { value: text });
    // A table's load waits for open transactions, which would hide the records behind them.
    await (await kafka.table(output)).close();
    for await (const batch of kafka.read(output, {
      until: "end",
      isolationLevel: "read_committed",
    })) {
      for (const { key, value, timestamp } of batch)
        lines.push(`${name} ${key} ${value} ${name === "dead" ? "" : timestamp}`);
    }
  }
  return lines.sort();
}

export function differenceOf(
  actual: readonly string[],
  expected: readonly string[],
): string | undefined {
  const at = expected.findIndex((line, i) => line !== actual[i]);
  if (at < 0 && actual.length === expected.length && actual.length > 0) return undefined;
  const counts = `${actual.length} results instead of ${expected.length}`;
  return `${counts}; "${actual.at(at)}" should be "${expected.at(at)}"`;
}
