// Runs a test for each scenario of some sets. On an embedded broker, pauses advance its clock.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startBrokerWith } from "../../../packages/testing/compose_broker.ts";
import { ODRADEK } from "../../harness/software.ts";
import { recordingOf, replay, startTarget } from "./recordings.ts";
import type { Target } from "./run.ts";
import { type ScenarioSet, SETS, scenariosOf } from "./sets.ts";

export function testSets(names: RegExp): void {
  for (const set of SETS.filter(({ name }) => names.test(name))) {
    const test = suite<{ target: Target }>(`compatibility/${set.name}`);
    test.before(async (context) => {
      context.target = await (set.needsProcess ? startTarget(set, ODRADEK) : startEmbedded(set));
    });
    test.after(async ({ target }) => await target?.[Symbol.asyncDispose]());
    for (const scenario of scenariosOf(set)) {
      test(`${recordingOf(set, scenario)} returns Kafka's responses`, async ({ target }) => {
        const problems = await replay(scenario, target);
        assert.ok(problems.length === 0, problems.join("\n"));
      });
    }
    test.run();
  }
}

async function startEmbedded(set: ScenarioSet): Promise<Target> {
  const config = Object.fromEntries(set.config.map((line) => line.split("=")));
  // Fetches must wait as long as they do on a node.
  const broker = await startBrokerWith({ config }, (endpoint) => endpoint);
  // An embedded broker's timers do not keep the process alive.
  const keepAlive = setInterval(() => undefined, 60_000);
  return {
    set,
    port: Number(broker.address.split(":")[1]),
    advance: (ms) => broker.clock.advance(ms),
    [Symbol.asyncDispose]: () => broker.close().finally(() => clearInterval(keepAlive)),
  };
}
