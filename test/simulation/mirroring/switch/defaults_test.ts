// A topic that becomes writable follows the brokers' defaults again, and keeps its own configs.

import { unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { scenariosOf } from "../scenario.ts";
import { type Site, TOPIC } from "../site.ts";
import { link } from "./steps.ts";

const test = suite("defaults after a switch");
const scenario = scenariosOf(test);
const WEEK = "604800000";

async function retentionOf({ admin }: Site): Promise<string | null | undefined> {
  const topic = { type: "topic", name: TOPIC } as const;
  const described = await admin.describeConfigs([topic], { keys: ["retention.ms"] });
  return unwrap(described.get(topic))[0]?.value;
}

async function retentionAfterNewDefault(site: Site): ReturnType<typeof retentionOf> {
  const change = { type: "broker", name: "", set: { "log.retention.ms": "-1" } } as const;
  (await site.admin.alterConfigs([change])).forEach(unwrap);
  await site.pass(1000);
  return await retentionOf(site);
}

scenario("a failover leaves an inherited retention to the brokers", {}, async (a, b) => {
  await link(a, b);
  await b.failOver();
  assert.is(await retentionAfterNewDefault(b), "-1");
});

scenario("a config that was set to the default's value stays", {}, async (a, b) => {
  await link(a, b);
  await a.configure({ "retention.ms": WEEK });
  await b.reverse(a);
  assert.is(await retentionAfterNewDefault(b), WEEK);
});

scenario("so does an override of the link", {}, async (a, b) => {
  await b.mirror(a, { topicConfigs: [{ name: "retention.ms", value: WEEK }] });
  await b.catchUp(a);
  await b.failOver();
  assert.is(await retentionAfterNewDefault(b), WEEK);
});

const SHORTER = { b: { settings: { "log.retention.hours": 24 } } };
scenario("another default does not apply, until the switch back", SHORTER, async (a, b) => {
  await link(a, b);
  await b.reverse(a);
  assert.is(await retentionOf(b), WEEK);
  await a.catchUp(b);
  await a.reverse(b);
  assert.is(await retentionAfterNewDefault(a), "-1");
});

test.run();
