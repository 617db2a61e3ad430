// What logs tell is found in those of nodes and of pods, and counted once.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { contentOf } from "../testing/content.ts";
import { loggedLines } from "./logged.ts";

const test = suite("logged lines");

const line = (time: string, msg: string): string => JSON.stringify({ level: "warn", time, msg });
const LOST = "Node 1 has a different directory id than the voter with its node id";

test("a line that node and pod have is told once, with those left out before it", async () => {
  const both = line("2026-12-23T05:00:02Z", `${LOST} (and 253 more since the last such line)`);
  const found = await loggedLines(
    contentOf({
      "reports/logs/node-0.log": `Not JSON\n${line("2026-12-23T05:00:01Z", LOST)}\n${both}\n`,
      "nodes/0/log/current.log": `${both}\n${line("2026-12-23T05:00:03Z", "Something else")}\n`,
      "nodes/0/log/runs.json": both,
    }),
  );
  assert.equal(found, [
    {
      file: "reports/logs/node-0.log",
      timeMs: Date.parse("2026-12-23T05:00:01Z"),
      msg: LOST,
      count: 1,
    },
    {
      file: "nodes/0/log/current.log",
      timeMs: Date.parse("2026-12-23T05:00:02Z"),
      msg: LOST,
      count: 254,
    },
  ]);
});

test("limits that clients reached are reported, except harmless ones", async () => {
  const met = (bound: string): string =>
    JSON.stringify({ level: "warn", time: "2026-12-23T05:00:01Z", bound, msg: `${bound} is met` });
  const log = ["max.connections", "connections.max.idle.ms"].map(met).join("\n");
  const found = await loggedLines(contentOf({ "docker/logs/a.log": log }));
  assert.equal(
    found.map(({ bound, msg }) => [bound, msg]),
    [["max.connections", "max.connections is met"]],
  );
});

test.run();
