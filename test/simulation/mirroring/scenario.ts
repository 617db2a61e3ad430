// Runs a test in simulated time, with a source `a` that has one empty topic, and an empty `b`.

import { unwrap } from "@odradek/client";
import * as assert from "uvu/assert";
import { World } from "../world/world.ts";
import { bytesOf, Site, type SiteOptions, TOPIC } from "./site.ts";

export interface ScenarioOptions {
  readonly a?: SiteOptions;
  readonly b?: SiteOptions;
  /** The configs of the topic. */
  readonly configs?: Readonly<Record<string, string>>;
}

type Script = (a: Site, b: Site) => Promise<void>;

/** Returns a function that declares the tests of a suite. */
export function scenariosOf(test: (name: string, run: () => Promise<void>) => void) {
  return (name: string, options: ScenarioOptions, script: Script): void =>
    test(name, () => run(options, script));
}

async function run(options: ScenarioOptions, script: Script): Promise<void> {
  const lines: string[] = [];
  const world = new World(1, (line) => lines.push(line));
  const [a, b] = [new Site(world, "a", options.a), new Site(world, "b", options.b)];
  const running = Promise.all([a.serving(), b.serving()])
    .then(() => a.createTopic(TOPIC, options.configs))
    .then(() => script(a, b));
  const settled = await world.runFor(Promise.allSettled([running]), 900_000);
  assert.ok(settled, `${world.violation?.message ?? "Timed out"}\n${lines.slice(-20).join("\n")}`);
  await running;
}

export async function assertIdentical(source: Site, mirror: Site, topic = TOPIC): Promise<void> {
  await mirror.catchUp(source, topic);
  for (const replica of mirror.replicas(topic)) {
    assert.is(await bytesOf(replica), await bytesOf(source.leader(topic, replica.partition)));
  }
}

/** The call may also return the outcomes of the admin client. */
export async function assertFails(call: Promise<unknown>, pattern: RegExp): Promise<void> {
  const failure = await call
    .then((result) => result instanceof Map && result.forEach(unwrap))
    .then(() => "no failure", String);
  assert.match(failure, pattern, failure);
}
