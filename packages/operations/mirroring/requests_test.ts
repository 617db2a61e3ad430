// Reads the links of a cluster in which only some brokers implement mirroring.

import type { Cluster } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readLinks } from "./requests.ts";

const test = suite("mirror requests");

/** The brokers respond in this order. */
function clusterOf(...brokers: ("kafka" | "odradek" | "down" | "hung")[]): Cluster {
  return {
    persist: (attempt: () => unknown) => attempt(),
    nodes: async () => brokers.map((_, id) => ({ id })),
    link: async () => ({ ask: async () => ({ links: [{ name: "dr" }] }) }),
    async ask({ node }: { node: number }) {
      if (brokers[node] === "down") throw new Error("Connection refused");
      if (brokers[node] === "hung") await Promise.withResolvers().promise;
      const value = brokers[node] === "odradek" ? "dr" : null;
      return { results: [{ configs: [{ name: "odradek.mirror.links", value }] }] };
    },
  } as unknown as Cluster;
}

test("a Kafka broker that responds first does not hide the links", async () => {
  assert.equal(await readLinks(clusterOf("kafka", "down", "hung", "odradek")), [{ name: "dr" }]);
});

test("a cluster lacks mirroring only if every broker does", async () => {
  assert.is(await readLinks(clusterOf("kafka", "kafka")), undefined);
  assert.is(await readLinks(clusterOf("kafka", "down")).catch(String), "Error: Connection refused");
});

test.run();
