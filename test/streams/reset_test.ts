// An application on the embedded broker, with real sockets and files.
// Runs in test:full.

import { AsyncLocalStorage } from "node:async_hooks";
import { connect, headerText, type TraceHeaders, type TracePropagator } from "@odradek/client";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { streams } from "@odradek/streams";
import { startBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../harness/commands.ts";
import { until } from "../harness/wait.ts";
import { CHANGELOG, COUNTING, INPUT, OUTPUT } from "./fixture.ts";

const test = suite("streams/reset");

test("streams-application-reset starts an application over, whose output continues traces", () =>
  inTemporaryDirectory(async (stateDirectory) => {
    const trace = new AsyncLocalStorage<TraceHeaders>();
    const propagator: TracePropagator = {
      inject: (headers) => void Object.assign(headers, trace.getStore()),
      within: (headers, handle) => trace.run(headers, handle),
    };
    const warnings: string[] = [];
    await using broker = await startBroker({ topics: [INPUT.name, OUTPUT.name] });
    await using kafka = connect(broker.address, {
      propagator,
      onWarning: ({ code }) => warnings.push(code),
    });
    const catchUp = async (): Promise<void> => {
      const instance = streams(kafka, COUNTING, { stateDirectory });
      const caughtUp = until(() =>
        instance.tasks.some(({ state, lag }) => state === "running" && lag === 0),
      );
      await Promise.all([instance.run(), caughtUp.finally(() => instance.close())]);
    };
    await kafka
      .producer()
      .send(INPUT, { key: "a", value: "", headers: [{ key: "traceparent", value: "t" }] });
    await catchUp();
    const command = `streams-application-reset app --input-topics ${INPUT.name}`;
    assert.match(
      await textOf(...command.split(" "), "--bootstrap-server", broker.address),
      "[app-count-changelog]",
    );
    await catchUp();
    const records = (
      await Array.fromAsync(
        kafka.read(OUTPUT, { until: "end", isolationLevel: "read_uncommitted" }),
      )
    ).flatMap((batch) => [...batch]);
    assert.equal(
      records.map((one) => `${one.value} ${headerText(one, "traceparent")}`),
      ["a1 t", "a1 t"],
    );
    assert.ok(warnings.includes("ODRADEK_STATE_DISCARDED"));
  }));

test("dead-letters resend skips the letter of a callback", async () => {
  await using broker = await startBroker({ topics: ["dead", CHANGELOG] });
  await using kafka = connect(broker.address);
  const headers = Object.entries({ topic: CHANGELOG, partition: "0", offset: "-1" }).map(
    ([name, value]) => ({ key: `__dlq.errors.${name}`, value }),
  );
  await kafka.producer().send({ topic: "dead", key: "a", value: "1", headers });
  const command = `dead-letters resend --topic dead --execute --bootstrap-server ${broker.address}`;
  assert.match(await textOf(...command.split(" ")), "Skipping 1 failed callback");
  assert.equal(await broker.records(CHANGELOG), []);
});

test.run();
