// Runs a test for each scenario of some sets. On an embedded broker, pauses advance its clock.

import { requiring } from "@odradek/base/testing/requirements";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { minioBinary } from "../../harness/minio.ts";
import { ODRADEK } from "../../harness/software.ts";
import { startEmbedded } from "./embedded.ts";
import { recordingOf, replay, startTarget } from "./recordings.ts";
import type { Target } from "./run.ts";
import { SETS, scenariosOf } from "./sets.ts";

export function testSets(names: RegExp): void {
  for (const set of SETS.filter(({ name }) => names.test(name))) {
    const test = suite<{ target: Target }>(`compatibility/${set.name}`);
    const canRun = !set.isTiered || minioBinary() !== undefined;
    const add = requiring(test, canRun, "MinIO");
    test.before(async (context) => {
      if (!canRun) return;
      context.target = await (set.needsProcess ? startTarget(set, ODRADEK) : startEmbedded(set));
    });
    test.after(async ({ target }) => await target?.[Symbol.asyncDispose]());
    for (const scenario of scenariosOf(set)) {
      add(`${recordingOf(set, scenario)} returns Kafka's responses`, async ({ target }) => {
        const problems = await replay(scenario, target);
        assert.ok(problems.length === 0, problems.join("\n"));
      });
    }
    test.run();
  }
}
