// An embedded broker as the target of scenarios. Its time does not depend on the machine's load.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { startBrokerWith } from "../../../packages/testing/compose_broker.ts";
import { TestClock } from "../../../packages/testing/time/test_clock.ts";
import { ScenarioConnection } from "./connection.ts";
import type { Target } from "./run.ts";
import type { ScenarioSet } from "./sets.ts";

/** However long the process is descheduled, one turn of its event loop takes at most one tick. */
const TICK_MS = 5;

export async function startEmbedded(set: ScenarioSet): Promise<Target> {
  const config = Object.fromEntries(set.config.map((line) => line.split("=")));
  const ticks = new SimulatedClock(Date.now());
  const ticker = setInterval(() => void ticks.runUntil(ticks.monotonic() + TICK_MS), TICK_MS);
  const clock = new TestClock(ticks);
  // Fetches must wait as long as they do on a node.
  const broker = await startBrokerWith({ config, clock }, (endpoint) => ({
    ...endpoint,
    handle(request, context) {
      // Consecutive transaction markers have distinct timestamps in the recordings.
      ticks.jump(1);
      return endpoint.handle(request, context);
    },
  }));
  const port = Number(broker.address.split(":")[1]);
  return {
    set,
    port,
    clock,
    async advance(ms) {
      await untilDelivered(port);
      await clock.advance(ms);
    },
    [Symbol.asyncDispose]: () => broker.close().finally(() => clearInterval(ticker)),
  };
}

/** The broker serves a new connection after the requests that were already sent on others. */
async function untilDelivered(port: number): Promise<void> {
  const connection = new ScenarioConnection(port);
  await connection.request("ApiVersions:0", {}).finally(() => connection.close());
}
