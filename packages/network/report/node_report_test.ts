// Who may ask a node for its memory.

import { NodeReport } from "@odradek/protocol/messages/odradek/node_report";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { allowAll, type Hooks, type RequestContext } from "../context.ts";
import { nodeReportEndpoint } from "./node_report.ts";

const test = suite("report/node report");

const told = { parts: [], isComplete: true };
const tell = () => Promise.resolve(told);
const HERE = "10.0.0.1";
const CONFIGURED = [
  { type: "Topic", name: "orders" },
  { type: "Group", name: "shop" },
] as const;

/** What a client at an address gets of a node at `HERE`. */
async function ask(section: string, clientAddress: string, hooks: Hooks): Promise<unknown> {
  const connection = { clientAddress, localHost: HERE };
  const context = { connection } as unknown as RequestContext;
  const { api, handle } = nodeReportEndpoint(tell, hooks, () => CONFIGURED);
  assert.is(api, NodeReport);
  return await handle({ section, partition: "a-1-0", reportId: 0, isEnd: false }, context);
}

test("only the node's own machine gets its memory, whatever rights a caller has", async () => {
  for (const hooks of [allowAll, { ...allowAll, authorize: () => true }]) {
    assert.is(await ask("heap", HERE, hooks), told);
    assert.is(await ask("log", "10.0.0.9", hooks), told);
    try {
      await ask("heap", "10.0.0.9", hooks);
    } catch (error) {
      assert.match(String(error), /only to local clients/);
      continue;
    }
    assert.unreachable("another machine gets the keys of the node");
  }
});

test("a report needs the permissions with which Kafka shows the same", async () => {
  const granting = (...granted: string[]): Hooks => ({
    ...allowAll,
    authorize: (_, operation, { name }) => granted.includes(`${operation} ${name}`),
    allows: (_, operation, { name }) => granted.includes(`${operation} ${name}`),
  });
  const outcome = (section: string, hooks: Hooks) =>
    ask(section, HERE, hooks).catch(() => "denied");
  const cluster = ["DescribeConfigs kafka-cluster", "Describe kafka-cluster"];
  for (const one of cluster) assert.is(await outcome("log", granting(one)), "denied");
  assert.is(await outcome("log", granting(...cluster)), told);
  assert.is(await outcome("partition", granting(...cluster, "Read a")), "denied");
  assert.is(await outcome("partition", granting(...cluster, "Read a-1")), told);
  const metadata = (...granted: string[]) => outcome("metadata", granting(...cluster, ...granted));
  const configs = ["DescribeConfigs orders", "DescribeConfigs shop"];
  for (const one of configs) assert.is(await metadata(one), "denied");
  assert.is(await metadata(...configs), told);
  assert.is(await metadata("ClusterAction kafka-cluster"), told);
});

test.run();
