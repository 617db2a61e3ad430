// The metrics of mirroring while a reactor does not respond.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Threads } from "../threads.ts";
import { mirrorMetrics } from "./families.ts";

const test = suite("mirror metrics");

test("mirrorMetrics adds the age of a reactor's last report to its lag", async () => {
  let nowMs = 0;
  const report = { link: "a", problems: [], partitions: [{ topic: "t", lagMs: 500 }] };
  const mirrorReports = async () => (nowMs === 0 ? [report] : Promise.reject(new Error("Busy")));
  const metrics = mirrorMetrics(
    { reactors: [{ mirrorReports }] } as unknown as Threads,
    () => nowMs,
  );
  const labels = { link: "a", topic: "t" };
  for (nowMs of [0, 90_000]) {
    assert.equal((await metrics.families())[0]?.samples, [{ labels, value: 0.5 + nowMs / 1000 }]);
  }
});

test.run();
