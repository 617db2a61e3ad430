// Tests that a previewed plan is executed at most once, and only as it was shown.

import { seededRandom } from "@odradek/base/random";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type PreparedTask, SessionPlans } from "./plans.ts";

const test = suite("SessionPlans");

function taskWith(warnings: readonly string[], obstacles: readonly string[]): PreparedTask {
  const replan = async () => ({ warnings, obstacles });
  return { title: "task", command: "odradek", replan, run: async () => undefined };
}

test("a plan is rejected if it has gained an obstacle or a warning", async () => {
  const plans = new SessionPlans({ clock: new SimulatedClock(), random: seededRandom(1) });
  const outcome = (task: PreparedTask): Promise<string> =>
    plans
      .take(plans.add(task, { warnings: ["shown"], obstacles: [] }))
      .then(({ title }) => title, String);
  assert.is(await outcome(taskWith(["shown"], [])), "task");
  assert.match(await outcome(taskWith(["shown", "new"], [])), /since the preview: new$/);
  assert.match(await outcome(taskWith([], ["blocked"])), /since the preview: blocked$/);
});

test.run();
