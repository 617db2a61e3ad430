// What applications do to a client, and what every API must do in return.

import { text, topic } from "@odradek/client";
import * as assert from "uvu/assert";
import type { Api, Trait, Usage } from "./apis.ts";
import { Service } from "./service.ts";
import { INPUT, type Stage } from "./stage.ts";

export interface Habit {
  readonly name: string;
  /** The habit applies to the APIs with these traits. */
  readonly needs?: readonly Trait[];
  run(stage: Stage, api: Api): Promise<void>;
}

/** The input topic with an asynchronous serde, which fails with what `errorOf` returns. */
function withSerde(errorOf: (value: string) => object | false): Usage["topic"] {
  const convert = (content: unknown): Promise<string> => {
    const error = errorOf(`${content}`);
    if (error === false) return Promise.resolve(`${content}`);
    return Promise.reject(Object.assign(new Error("the serde has failed"), error));
  };
  return topic(INPUT.name, { value: { ...text, encode: convert, decode: convert } });
}

/** Writes one record, and waits until the service has completed it. */
async function warmedUp(stage: Stage, service: Service): Promise<Service> {
  await stage.write(1);
  await stage.untilDone();
  return service;
}

/** Another instance completes whatever is left. */
async function expectTakeover(stage: Stage, api: Api): Promise<void> {
  const next = new Service(stage, api);
  await stage.untilDone();
  assert.is(next.state, "running");
}

const HANDLER_HABITS: readonly Habit[] = [
  {
    name: "a handler throws for 10 s",
    async run(stage, api) {
      let isDown = true;
      const error = new Error("the database is restarting");
      const work = (value: number): unknown => value > 0 && isDown && Promise.reject(error);
      const service = await warmedUp(stage, new Service(stage, api, { work }));
      await stage.write(5);
      if (!api.traits.includes("retries")) {
        assert.is(await service.ended(), error);
        await service.expectExit();
        return await expectTakeover(stage, api);
      }
      await stage.scenario.sleep(10_000);
      service.expectHealth("stuck");
      isDown = false;
      await stage.untilDone();
      service.expectHealth("reading");
      assert.equal([service.state, stage.done.length], ["running", 6]);
    },
  },
  ...[INPUT, withSerde(() => false)].map(
    (input): Habit => ({
      name: `handlers block the event loop${input === INPUT ? "" : " after an asynchronous serde"}`,
      async run(stage, api) {
        await stage.write(8);
        const { app } = new Service(stage, api, {
          topic: input,
          work: (_, own) => own.block(2000),
        });
        await stage.untilDone();
        await stage.write(8);
        await stage.untilDone();
        assert.ok(app.longestTurnMs <= 4000, `blocked for ${app.longestTurnMs} ms`);
        assert.equal([stage.done.length, app.warnings], [16, []]);
      },
    }),
  ),
  ...(["close", "destroy"] as const).map(
    (how): Habit => ({
      name: `a handler never returns, and the application calls ${how}`,
      async run(stage, api) {
        let signal: AbortSignal | undefined;
        const service = new Service(stage, api, {
          work: (value, _, context) => value === 1 && new Promise(() => (signal = context?.signal)),
        });
        await stage.write(2);
        await stage.scenario.until(() => service.calls === 2);
        await service.app.kafka[how]({ timeoutMs: 2000 });
        const dispatches = api.traits.includes("dispatches");
        if (dispatches) {
          assert.match(
            `${await service.ended()}`,
            how === "close" ? "stopped" : "client is closed",
          );
          assert.is(signal?.aborted, true);
        }
        // A member notices the closed connections at its next heartbeat.
        if (how === "destroy") await stage.scenario.sleep(3000);
        // As in kafkajs, `disconnect` waits for the handler without a limit.
        if (api.traits.includes("native")) await service.expectExit();
        else void service.app.kill();
        await expectTakeover(stage, api);
        if (dispatches && how === "close") assert.equal(stage.done, [0, 1]);
      },
    }),
  ),
  {
    name: "a handler kills the process",
    async run(stage, api) {
      await stage.write(5);
      const { app } = new Service(stage, api, { work: (value, own) => value === 2 && own.kill() });
      await stage.scenario.until(() => !app.isAlive);
      await expectTakeover(stage, api);
    },
  },
  {
    name: "the first handler of a group that starts at the latest offset kills the process",
    needs: ["commits"],
    async run(stage, api) {
      const { app } = new Service(stage, api, { reset: "latest", work: (_, own) => own.kill() });
      await stage.scenario.sleep(2000);
      await stage.write(3);
      await stage.scenario.until(() => !app.isAlive);
      new Service(stage, api, { reset: "latest" });
      await stage.untilDone();
    },
  },
];

const CLOSING_HABITS: readonly Habit[] = [
  {
    name: "the application closes at any moment",
    async run(stage, api) {
      for (const [i, delayMs] of [0, 2, 5, 10, 15, 20, 30, 50, 100, 300].entries()) {
        await stage.write(2);
        const service = new Service(stage, api, { work: (_, app) => app.sleep(20) });
        await stage.scenario.sleep(delayMs);
        const { owner } = service.reader;
        if (owner === undefined || i % 3 === 0) service.stopping.abort();
        else void (i % 3 === 1 ? owner : service.app.kafka).close();
        assert.is(await service.ended(), "stopped");
        await service.expectExit();
      }
      await expectTakeover(stage, api);
      if (api.traits.includes("dispatches")) assert.is(stage.done.length, 20);
    },
  },
  {
    name: "an idle group that starts at the latest offset is restarted",
    needs: ["commits"],
    async run(stage, api) {
      const service = new Service(stage, api, { reset: "latest" });
      await stage.scenario.sleep(2000);
      service.stopping.abort();
      await service.ended();
      await service.expectExit();
      await stage.write(3);
      new Service(stage, api, { reset: "latest" });
      await stage.untilDone();
    },
  },
  {
    name: "a signal fires long after the start",
    async run(stage, api) {
      const service = await warmedUp(stage, new Service(stage, api));
      await stage.scenario.sleep(1000);
      service.stopping.abort(new DOMException("The operation timed out", "TimeoutError"));
      await stage.scenario.sleep(1000);
      await stage.write(1);
      // A table takes a timeout as the limit of its load. No API may stop and still look healthy.
      if (api.name === "table") return await stage.untilDone();
      assert.is(await service.ended(), "stopped");
      service.expectHealth("idle", "ended");
      await service.expectExit();
      assert.equal(stage.missing, [1]);
    },
  },
];

const OUTAGE_HABITS: readonly Habit[] = [
  {
    name: "the cluster is unreachable for 70 s",
    async run(stage, api) {
      const service = await warmedUp(stage, new Service(stage, api));
      stage.scenario.isolate(service.app.name);
      await stage.scenario.sleep(70_000);
      service.expectHealth("unreachable");
      if (api.traits.includes("native")) assert.ok(service.app.warned("ODRADEK_UNREACHABLE")[0]);
      stage.scenario.isolate();
      await warmedUp(stage, service);
      assert.is(service.state, "running");
    },
  },
  {
    name: "the registry is unreachable for 20 s, and again during the shutdown",
    needs: ["native"],
    async run(stage, api) {
      let isDown = false;
      const input = withSerde(() => isDown && { retriable: true });
      const service = await warmedUp(stage, new Service(stage, api, { topic: input }));
      isDown = true;
      await stage.write(3);
      await stage.scenario.sleep(20_000);
      service.expectHealth("stuck");
      assert.match(service.app.warned("ODRADEK_RETRY").join(), "the serde has failed");
      isDown = false;
      await stage.untilDone();
      service.expectHealth("reading");
      isDown = true;
      await stage.write(1);
      await stage.scenario.sleep(1000);
      service.stopping.abort();
      await service.ended();
      await service.expectExit();
      await expectTakeover(stage, api);
    },
  },
  {
    name: "the registry of a handler's output is unreachable for longer than all attempts",
    needs: ["dispatches"],
    async run(stage, api) {
      let isDown = true;
      const output = topic("letters", {
        value: withSerde(() => isDown && { retriable: true }).value,
      });
      await stage.write(1);
      const service = new Service(stage, api, {
        work: (_, { kafka }, context = {} as never) =>
          ("send" in context ? (context as never) : kafka.producer()).send(output, { value: "x" }),
      });
      await stage.scenario.sleep(70_000);
      service.expectHealth("stuck");
      isDown = false;
      await stage.scenario.until(() => service.reader.owner?.health === "reading");
      assert.equal([stage.missing, service.app.warned("ODRADEK_DEAD_LETTER")], [[], []]);
    },
  },
  {
    name: "a serde rejects one record as invalid, and fails once on another",
    needs: ["dispatches"],
    async run(stage, api) {
      let failures = 0;
      const input = withSerde((value) =>
        value === "0" ? { retriable: false } : failures++ === 0 && {},
      );
      await stage.write(2);
      const { app } = new Service(stage, api, { topic: input });
      await stage.scenario.until(() => app.warned("ODRADEK_DEAD_LETTER").length === 1);
      await stage.untilDone(1);
      assert.equal([stage.done, app.warned("ODRADEK_RETRY").length], [[1], 1]);
    },
  },
];

const READS_TRANSACTIONS: Habit = {
  name: "the application reads an aborted transaction with default options",
  async run(stage, api) {
    await using producer = stage.scenario.operator.producer({ transactionalId: "writer" });
    const aborted = producer.transaction(async ({ send }) => {
      await send(INPUT, { key: "-1", value: "-1" });
      throw new Error("on purpose");
    });
    await aborted.catch(() => undefined);
    const { app } = await warmedUp(stage, new Service(stage, api));
    assert.equal([stage.done.includes(-1), app.warnings], [false, []]);
  },
};

export const HABITS: readonly Habit[] = [
  ...HANDLER_HABITS,
  ...CLOSING_HABITS,
  ...OUTAGE_HABITS,
  READS_TRANSACTIONS,
];
