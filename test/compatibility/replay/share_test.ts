// Replays the scenarios of share groups against an embedded broker, and compares each response with
// the one recorded from Apache Kafka. A scenario's pauses advance the broker's clock.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startBrokerWith } from "../../../packages/testing/compose_broker.ts";
import { SHARE_DIFFERENCES } from "../share_differences.ts";
import { SHARE_SETS } from "../share_scenarios.ts";
import { differences } from "./normalize.ts";
import { readRecording } from "./recordings.ts";
import { runScenario, type Step } from "./run.ts";

const test = suite("compatibility/share");

async function replay(name: string, settings: readonly string[]): Promise<Step[]> {
  const config = Object.fromEntries(settings.map((setting) => setting.split("=")));
  // Fetches must wait as long as they do on a node.
  await using broker = await startBrokerWith({ config }, (endpoint) => endpoint);
  const advance = (ms: number): Promise<void> => broker.clock.advance(ms);
  return await runScenario(name, { address: broker.address, advance });
}

for (const { settings, names } of SHARE_SETS) {
  for (const name of names) {
    test(`${name} gives Kafka's responses, except for the listed differences`, async () => {
      const recorded = await readRecording(name);
      const steps = await replay(name, settings);
      const titleOf = (step: Step): string => `${step.case}: ${step.line}`;
      assert.equal(steps.map(titleOf), recorded.map(titleOf), "Record the scenario again");
      const found = steps.flatMap((step, i) =>
        differences(step.response, recorded[i]?.response).map((text) => `${step.case}: ${text}`),
      );
      const listed = SHARE_DIFFERENCES.filter(({ scenario }) => scenario === name).flatMap(
        (known) => (known.differences ?? []).map((text) => `${known.case}: ${text}`),
      );
      assert.equal(found, listed);
    });
  }
}

test.run();
