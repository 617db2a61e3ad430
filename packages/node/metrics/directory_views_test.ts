// The metrics of log directories while one of their volumes hangs.

import { ZERO_UUID } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { unusableDirectory } from "@odradek/broker/directories/log_directories";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { directoryViews } from "./directory_views.ts";
import { directoryFamilies } from "./families/traffic.ts";

const test = suite("directoryViews");

test("a hung volume gets one call, and only its own free space is missing", async () => {
  const clock = new SimulatedClock();
  const hang = Promise.withResolvers<void>();
  const calls: string[] = [];
  const directories = ["/hung", "/good"].map((path) => unusableDirectory(path, ZERO_UUID));
  const views = directoryViews(directories, clock, async (path) => {
    calls.push(path);
    if (path === "/hung") await hang.promise;
    return { usableBytes: 20, sizeBytes: 30 };
  });
  const free = async () =>
    directoryFamilies(await clock.runFor(views()))
      .find(({ name }) => name === "odradek_disk_free_bytes")
      ?.samples.map(({ labels, value }) => `${labels?.["dir"]} ${value}`);
  assert.equal([await free(), await free()], [["/good 20"], ["/good 20"]]);
  assert.equal(calls, ["/hung", "/good", "/good"]);
  hang.resolve();
  await clock.runUntil(clock.monotonic() + 1);
  assert.equal(await free(), ["/hung 20", "/good 20"]);
});

test.run();
