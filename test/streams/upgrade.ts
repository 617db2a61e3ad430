// Rolls two instances from another checkout's @odradek/streams to this one's, back, and forward
// again, under load and on the same state directories. Every count and window must be exact.

import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import * as client from "@odradek/client";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import type * as library from "@odradek/streams";
import { startBroker } from "@odradek/testing";
import { root } from "../harness/folders.ts";
import { releaseCheckout } from "../harness/software.ts";
import { Verdicts } from "../harness/verdicts.ts";

const { values } = parseArgs({ options: { from: { type: "string", default: root } } });
const older = await releaseCheckout(values.from);
const KEYS = Array.from({ length: 12 }, (_, i) => `k${i}`);
const DAY_MS = 86_400_000;
const deadline = AbortSignal.timeout(600_000);
const problems: string[] = [];
const configs = { "retention.ms": "-1" };
const broker = await startBroker({
  topics: [
    { name: "in", partitions: 2, configs },
    { name: "out", configs },
  ],
});

async function start(checkout: string, stateDirectory: string) {
  const load = (name: string) =>
    import(pathToFileURL(resolve(checkout, "packages", name, "mod.ts")).href);
  const { connect, json, text, topic }: typeof client = await load("client");
  const { aggregate, repartition, store, streams, topology, tumbling }: typeof library =
    await load("streams");
  const again = repartition("again", { value: json<number>() });
  const count = store("count", { value: json<number>(), ttlMs: 2 * DAY_MS });
  const sums = aggregate("sums", {
    window: tumbling({ sizeMs: DAY_MS, graceMs: 0 }),
    onClose: ({ key }, { send }) => send({ topic: "out", value: `${key} closed` }),
    value: json<number>(),
    initial: () => 0,
    add: (sum, next: number) => sum + next,
    onUpdate: ({ key, value }, { send }) => send({ topic: "out", value: `${key}=${value}` }),
  });
  const summing = topology("app")
    .on(topic("in", { value: text }), { count }, ({ key }, { state, send }) => {
      state.count.set((state.count.get() ?? 0) + 1);
      send(again, { key: `re-${key}`, value: state.count.get() ?? 0 });
    })
    .on(again, { sums }, ({ value }, { state }) => state.sums.add(value ?? 0));
  const kafka = connect(broker.address, {
    onWarning: ({ code, message }) => /STATE|DROPPED/.test(code) && problems.push(message),
  });
  const instance = streams(kafka, summing, { stateDirectory, heartbeatMs: 200 });
  return { kafka, instance, running: instance.run() };
}

const verdicts = new Verdicts();
await inTemporaryDirectory(async (folder) => {
  await using kafka = client.connect(broker.address);
  const producer = kafka.producer();
  const expected: string[] = [];
  let [day, round, sum] = [Math.floor(Date.now() / DAY_MS) - 10, 0, 0];
  const load = async (): Promise<void> => {
    sum += ++round;
    expected.push(...KEYS.map((key) => `re-${key}=${sum}`));
    const timestamp = day * DAY_MS + round;
    await Promise.all(KEYS.map((key) => producer.send({ topic: "in", key, timestamp })));
    await sleep(100, undefined, { signal: deadline });
  };
  const output = async (): Promise<string[]> => {
    const options = { until: "end", isolationLevel: "read_committed" } as const;
    const batches = await Array.fromAsync(
      kafka.read(client.topic("out", { value: client.text }), options),
    );
    return batches.flatMap((batch) => Array.from(batch, ({ value }) => `${value}`)).sort();
  };
  const catchUp = async (): Promise<void> => {
    await load();
    while ((await output()).length < expected.length)
      await sleep(200, undefined, { signal: deadline });
  };
  const slots: Awaited<ReturnType<typeof start>>[] = [];
  const phases = {
    start: older,
    upgrade: root,
    rollback: older,
    "second upgrade": root,
  };
  for (const [phase, checkout] of Object.entries(phases)) {
    for (const slot of [0, 1]) {
      await Promise.all([load(), slots[slot]?.kafka.close(), slots[slot]?.running]);
      const { instance } = (slots[slot] = await start(checkout, join(folder, `${slot}`)));
      while (instance.tasks.filter(({ state }) => state === "running").length < 2) await load();
      // Release 0.4.0 would drop a backlog that crosses the end of a window.
      await catchUp();
      [day, sum] = [day + 1, 0];
      expected.push(...KEYS.map((key) => `re-${key} closed`));
      await catchUp();
      const isExact = `${await output()}` === `${expected.toSorted()}`;
      verdicts.add(`${phase} of instance ${slot}`, isExact, `${expected.length} results`);
    }
  }
  for (const slot of slots) await slot.kafka.close();
});
await broker.close();
verdicts.none("warnings about state", problems);
process.exit(verdicts.end());
