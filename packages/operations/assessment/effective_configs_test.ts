// The retention that a topic inherits from brokers whose configs differ.

import { systemClock } from "@odradek/base/clock";
import type { Cluster, ConfigChange, ConfigResource } from "@odradek/client";
import { CONFIG_SOURCES } from "@odradek/metadata/configs/describe";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readTransitions } from "./effective_configs.ts";

const test = suite("readTransitions");

/** `hours` has the `log.retention.hours` of each broker; undefined for one without a result. */
async function inheritedFrom(...hours: (string | undefined)[]): Promise<unknown[]> {
  const entriesOf = ({ type, name }: ConfigResource) => {
    const own =
      type === "topic"
        ? { name: "retention.ms", value: "-1", source: CONFIG_SOURCES.topic }
        : { name: "log.retention.hours", value: hours[+name], source: CONFIG_SOURCES.static };
    return own.value && [{ ...own, synonyms: [own] }];
  };
  const describeConfigs = (some: ConfigResource[]) =>
    Promise.resolve(new Map(some.map((one) => [one, entriesOf(one)])));
  const nodes = () => Promise.resolve(hours.map((_, id) => ({ id })));
  const cluster = { clock: systemClock, nodes, admin: { describeConfigs } } as unknown as Cluster;
  const reset: ConfigChange = { type: "topic", name: "a", unset: ["retention.ms"] };
  const findings = { consequences: [], inherited: [], unknown: [] };
  const transitions = await readTransitions(cluster, [reset], findings);
  return transitions.map(({ configs }) => configs.get("retention.ms")?.after);
}

test("a reset is assessed against each distinct broker config that can be read", async () => {
  assert.equal(await inheritedFrom(undefined, "1", "1"), ["3600000"]);
  assert.equal(await inheritedFrom("-1", "1", "-1"), ["-1", "3600000"]);
});

test.run();
