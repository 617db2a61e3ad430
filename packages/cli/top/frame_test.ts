// The picture of `top` on terminals of any size.

import type { TopSample } from "@odradek/operations/top/sample";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { plain } from "../looks.ts";
import { frameLines, VIEWS } from "./frame.ts";

const test = suite("the frame of top");

const RATES = { recordsInRate: 1_234_567, bytesInRate: 5e8, bytesOutRate: null };
const LONG = "a-very-long-name-".repeat(10);

const SAMPLE: TopSample = {
  clusterId: "c",
  timeMs: 0,
  notes: [],
  brokers: [1, 2].map((id) => ({
    ...RATES,
    ...{ id, host: LONG, port: 9092, rack: null, state: "live", source: "counters" },
    ...{ sizeBytes: 1e12, connections: 5, leaders: 50, replicas: 100, outOfSync: 0 },
  })),
  topics: [{ ...RATES, topic: LONG, partitions: 100 }],
  partitions: Array.from({ length: 100 }, (_, partition) => ({
    ...RATES,
    ...{ topic: LONG, partition, leader: 1, share: 0.01 },
  })),
  groups: [
    {
      ...{ groupId: "g\n\x1b[2J", state: "Stable", type: "classic", topics: [LONG] },
      ...{ lag: 5000, lagSeconds: 600, offsetsBeyondEnd: 0, isComplete: false },
      ...{ consumeRate: 10, lagRate: 2.5, catchUpSeconds: null },
    },
  ],
  clients: [],
};

const OPTIONS = { view: "all", limit: Infinity, paint: plain } as const;

test("every view fits the terminal", () => {
  for (const view of VIEWS) {
    for (const [width, height] of [
      [80, 23],
      [70, 12],
      [200, 60],
    ] as const) {
      const lines = frameLines(SAMPLE, { ...OPTIONS, view, width, height });
      assert.ok(
        lines.length <= height && lines.every((one) => one.length <= width),
        lines.join("\n"),
      );
    }
  }
});

test("a long table gets the lines that short ones leave, and names keep their ends", () => {
  const lines = frameLines(SAMPLE, { ...OPTIONS, width: 80, height: 23 });
  assert.is(lines.length, 23);
  assert.is(lines.filter((line) => /^a-very.*….*name--\d +1,234,567 /.test(line)).length, 10);
  assert.match(lines.at(-1) ?? "", /^g\\u000a\\u001b\[2J +>=10 min +>=5,000 +\+2\.5 /);
});

test("printed output counts the rows that it omits", () => {
  const size = { width: Infinity, height: Infinity };
  const lines = frameLines(SAMPLE, { ...OPTIONS, ...size, view: "partitions", limit: 2 });
  assert.match(lines.at(-2) ?? "", `${LONG}-1 `);
  assert.is(lines.at(-1), "(98 more; --limit 0 shows all)");
});

test("in a very narrow terminal, the brokers' table drops a column instead of cutting it", () => {
  const [, , titles] = frameLines(SAMPLE, { ...OPTIONS, view: "brokers", width: 50, height: 10 });
  assert.match(titles ?? "", /^BROKER +STATE +RECORDS\/s +IN\/s +OUT\/s$/);
});

test.run();
