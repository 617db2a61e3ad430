// Generates cases for each operator, and runs them on @odradek/streams. Few keys and small times
// make boundaries frequent. Aggregates concatenate, so they show each input and its order.

import { seededRandom } from "@odradek/base";
import { text, topic } from "@odradek/client";
import {
  aggregate,
  hopping,
  type JoinType,
  localTable,
  type StreamHandler,
  session,
  sliding,
  type StreamTopology,
  testDriver,
  topology,
  tumbling,
  type WindowEvent,
} from "@odradek/streams";

export type CaseRecord = [topic: "L" | "R", key: string | null, value: string | null, time: number];

export interface OracleCase {
  readonly operator: string;
  /** "update" or "final" for a window, otherwise the join type. */
  readonly mode: string;
  /** The size, the gap, or `beforeMs`. */
  readonly a: number;
  /** The advance, or `afterMs`. */
  readonly b: number;
  readonly grace: number;
  readonly records: readonly CaseRecord[];
}

/** For each input record, its results as `KEY VALUE TIMESTAMP`. */
export type StepResults = string[][];

const WINDOWS = {
  tumbling: ({ a, grace }: OracleCase) => tumbling({ sizeMs: a, graceMs: grace }),
  hopping: ({ a, b, grace }: OracleCase) => hopping({ sizeMs: a, advanceMs: b, graceMs: grace }),
  sliding: ({ a, grace }: OracleCase) => sliding({ sizeMs: a, graceMs: grace }),
  "retained session": ({ a, grace }: OracleCase) => ({
    ...session({ gapMs: a, graceMs: grace }),
    retainedUntil: () => 1e9,
  }),
  session: ({ a, grace }: OracleCase) => session({ gapMs: a, graceMs: grace }),
};

export const VARIANTS: readonly string[] = [
  ...["tumbling", "hopping", "sliding", "session"].flatMap((name) => [
    `${name} update`,
    `${name} final`,
  ]),
  ...["inner", "left"].map((type) => `stream-table ${type}`),
  ...["inner", "left", "outer"].flatMap((type) => [`stream-stream ${type}`, `table-table ${type}`]),
];

const TOPICS = { L: topic("L", { value: text }), R: topic("R", { value: text }) };
const OUT = topic("out", { value: text });

export function generateCase(seed: number): OracleCase {
  const { below } = seededRandom(seed);
  const [operator = "", mode = ""] = VARIANTS[seed % VARIANTS.length]?.split(" ") ?? [];
  const isWindow = operator in WINDOWS;
  const a = isWindow ? 1 + below(10) : below(11);
  const [count, keys, disorder] = [4 + below(20), 1 + below(3), 1 + below(30)];
  const records = Array.from(
    { length: count },
    (_, i): CaseRecord => [
      isWindow || below(2) === 0 ? "L" : "R",
      below(20) === 0 ? null : "xyz".charAt(below(keys)),
      !isWindow && below(6) === 0 ? null : String.fromCharCode(65 + i),
      Math.floor((i * (60 - disorder)) / count) + below(disorder),
    ],
  );
  // The last record closes all windows.
  records.push(["L", "end", "Z", 200]);
  return { operator, mode, a, b: isWindow ? 1 + below(a) : below(11), grace: below(11), records };
}

export async function runCase(one: OracleCase): Promise<StepResults> {
  const driver = testDriver(one.operator in WINDOWS ? windowTopology(one) : joinTopology(one));
  const steps: StepResults = [];
  for (const [side, key, value, timestamp] of one.records) {
    await driver.send(TOPICS[side], { key, value, timestamp });
    steps.push((await driver.read(OUT)).map((out) => `${out.key} ${out.value} ${out.timestamp}`));
  }
  return steps;
}

function windowTopology(one: OracleCase): StreamTopology {
  const emit: StreamHandler<WindowEvent<string, string | null>> = (
    { key, start, end, value },
    { send },
  ) => send(OUT, { key: `${key}:${start}-${end}`, value });
  const onRemove: typeof emit = (event, context) => emit({ ...event, value: null }, context);
  const all = aggregate("all", {
    window: WINDOWS[one.operator as keyof typeof WINDOWS](one),
    value: text,
    initial: () => "",
    add: (before, value: string | null) => before + value,
    merge: (earlier: string, later: string) => earlier + later,
    ...(one.mode === "final" ? { onClose: emit } : { onUpdate: emit, onRemove }),
  });
  return topology("oracle").on(TOPICS.L, { all }, ({ value }, { state }) => state.all.add(value));
}

function joinTopology({ operator, mode, a, b, grace }: OracleCase): StreamTopology {
  const { L, R } = TOPICS;
  const type = mode as JoinType;
  if (operator === "stream-stream") {
    const options = { left: L, right: R, type, beforeMs: a, afterMs: b, graceMs: grace };
    return topology("oracle").join("join", options, ({ key, left, right }, { send }) =>
      send(OUT, { key, value: `${left}+${right}` }),
    );
  }
  if (operator === "table-table") {
    const options = { left: localTable(L), right: localTable(R), type };
    return topology("oracle").joinTables(options, ({ key, value }, { send }) =>
      send(OUT, { key, value: value && `${value.left}+${value.right}` }),
    );
  }
  return topology("oracle").on(L, { table: localTable(R) }, ({ key, value }, { state, send }) => {
    const right = state.table.get() ?? null;
    if (value !== null && (right !== null || type === "left"))
      send(OUT, { key, value: `${value}+${right}` });
  });
}
