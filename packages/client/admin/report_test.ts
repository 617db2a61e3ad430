// Reading a report from a node that closes the connection, as Kafka does, or that is paused.

import { sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Link, LinkAskOptions } from "../cluster/link.ts";
import { BrokerRefused } from "../refused.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { readReport, type ReportSection } from "./report.ts";

const test = suite("admin/report");

test("readReport says that a node tells no report", async () => {
  const fake = new FakeCluster();
  const cluster = fake.cluster();
  const link = await fake.clock.runFor(cluster.link({ node: 1 }));
  const reading = readReport(link, "log")
    .next()
    .catch((error: unknown) => error);
  const error = await fake.clock.runFor(reading);
  assert.instance(error, BrokerRefused);
  const { error: name, message } = error as BrokerRefused;
  assert.is(name, "UNSUPPORTED_VERSION");
  assert.match(message, /^broker:\d+ does not support reports: /, message);
  cluster.close();
});

test("readReport waits for a heap snapshot that pauses the reactor of its connection", async () => {
  const clock = new SimulatedClock();
  const PAUSE_MS = 40_000;
  const ask = async (_api: unknown, _request: unknown, { timeoutMs = 5000 }: LinkAskOptions) => {
    await sleep(clock, Math.min(timeoutMs, PAUSE_MS));
    if (timeoutMs < PAUSE_MS) throw new Error("No response");
    const parts = [{ name: "reactor-0", content: new Uint8Array(1), hasMore: false }];
    return { errorCode: 0, reportId: 1, isComplete: true, parts };
  };
  const link = { clock, ask, versionOf: () => undefined } as unknown as Link;
  const read = (section: ReportSection) =>
    clock.runFor(Array.fromAsync(readReport(link, section)).catch(String), 60_000);
  assert.equal(await read("heap"), [{ name: "reactor-0", bytes: new Uint8Array(1) }]);
  assert.is(await read("log"), "Error: No response");
});

test.run();
