// What is set in the metadata counts over what was read at start.

import { nodeId } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONFIG_RESOURCE, EMPTY_IMAGE } from "../image.ts";
import { imageOf } from "../testing/image_of.ts";
import { LiveConfig } from "./live_config.ts";
import { configOf, ResolvedConfig } from "./resolved_config.ts";
import type { LookUp } from "./sources/look_up.ts";

const test = suite("LiveConfig");

function set(resourceName: string, name: string, value: string | null) {
  const { broker: resourceType } = CONFIG_RESOURCE;
  return { type: "ConfigRecord", resourceType, resourceName, name, value } as const;
}

test("LiveConfig.follow puts what is set for all under what is set for this node", () => {
  const live = new LiveConfig(configOf({ "message.max.bytes": "1000" }), nodeId(1));
  const value = () => live.current.value("message.max.bytes");
  const forAll = imageOf([set("", "message.max.bytes", "2000")]);
  assert.ok(live.follow(forAll));
  assert.is(value(), 2000);
  const forOthers = imageOf([set("2", "message.max.bytes", "9000")], forAll);
  assert.not.ok(live.follow(forOthers));
  const forThis = imageOf([set("1", "message.max.bytes", "3000")], forOthers);
  assert.ok(live.follow(forThis));
  assert.is(value(), 3000);
  const gone = [set("", "message.max.bytes", null), set("1", "message.max.bytes", null)];
  assert.ok(live.follow(imageOf(gone, forThis)));
  assert.is(value(), 1000);
});

test("LiveConfig.current is the same object as long as nothing changes", () => {
  const live = new LiveConfig(configOf({}), nodeId(1));
  const { current } = live;
  live.follow(EMPTY_IMAGE);
  assert.is(live.current, current);
});

test("LiveConfig leaves out the keys of odradek.ignore.dynamic.configs", () => {
  const ignoring = { "odradek.ignore.dynamic.configs": "message.max.bytes" };
  const live = new LiveConfig(configOf({ "message.max.bytes": "1000", ...ignoring }), nodeId(1));
  const image = imageOf([
    set("", "message.max.bytes", "2000"),
    set("1", "message.max.bytes", "3000"),
    set("1", "max.connections", "7"),
  ]);
  assert.ok(live.follow(image));
  assert.is(live.current.value("message.max.bytes"), 1000);
  assert.is(live.current.value("max.connections"), 7);
  assert.not.ok(live.follow(image));
});

/** A configuration whose references lead to what is in `values`. */
function referring(values: Readonly<Record<string, string>>) {
  const asked: string[][] = [];
  const lookUp: LookUp = (texts) => {
    asked.push([...texts]);
    const found = texts.map((text) => {
      const value = values[text];
      return [text, value === undefined ? { problem: "nothing" } : { value }] as const;
    });
    return Promise.resolve(new Map(found));
  };
  const { settings } = configOf({ "message.max.bytes": "1000" });
  const config = new ResolvedConfig(settings, undefined, lookUp);
  return { live: new LiveConfig(config, nodeId(1)), asked };
}

test("LiveConfig looks up references each time that they are set", async () => {
  const values = { "${file:/a:b}": "2000" };
  const { live, asked } = referring(values);
  const value = () => live.current.value("message.max.bytes");
  const first = imageOf([set("1", "message.max.bytes", "${file:/a:b}")]);
  live.follow(first);
  assert.is(value(), 1000);
  await live.lookedUp();
  assert.is(value(), 2000);
  // Whoever may see the configuration need not see what lies in a file.
  assert.is(live.current.read("message.max.bytes").text, "${file:/a:b}");
  live.follow(first);
  values["${file:/a:b}"] = "3000";
  const again = imageOf([set("1", "message.max.bytes", "${file:/a:b}")], first);
  live.follow(again);
  assert.is(value(), 2000);
  await live.lookedUp();
  assert.is(value(), 3000);
  assert.equal(asked, [["${file:/a:b}"], ["${file:/a:b}"]]);
});

test("LiveConfig passes over references that lead nowhere", async () => {
  const { live } = referring({});
  live.follow(imageOf([set("1", "message.max.bytes", "${file:/a:b}")]));
  await live.lookedUp();
  assert.is(live.current.value("message.max.bytes"), 1000);
});

test("LiveConfig keeps the previous value of a security key during a lookup", async () => {
  const key = "listener.name.a.ssl.truststore.certificates";
  const { live } = referring({ "${file:/a:b}": "new" });
  const value = () => live.current.read(key).value;
  live.follow(imageOf([set("1", key, "old")]));
  live.follow(imageOf([set("1", key, "${file:/a:b}")]));
  assert.is(value(), "old");
  await live.lookedUp();
  assert.is(value(), "new");
});

test("LiveConfig applies security keys together after a lookup", async () => {
  const prefix = "listener.name.a.ssl";
  const { live } = referring({ "${file:/a:b}": "CA" });
  const clientAuth = () => live.current.valueFor("a", "ssl.client.auth");
  const truststore = set("1", `${prefix}.truststore.certificates`, "${file:/a:b}");
  live.follow(imageOf([truststore, set("1", `${prefix}.client.auth`, "requested")]));
  assert.is(clientAuth(), "none");
  await live.lookedUp();
  assert.is(clientAuth(), "requested");
});

test("LiveConfig.lookedUp also waits for a lookup that supersedes the first one", async () => {
  const key = "listener.name.a.plain.sasl.jaas.config";
  const pending: (() => void)[] = [];
  const found = new Map([["${file:/a:b}", { value: "stored" }]]);
  const config = new ResolvedConfig(new Map(), undefined, () => {
    return new Promise((resolve) => pending.push(() => resolve(found)));
  });
  const live = new LiveConfig(config, nodeId(1));
  const first = imageOf([set("1", key, "${file:/a:b}")]);
  live.follow(first);
  const value = live.lookedUp().then(() => live.current.read(key).value);
  live.follow(imageOf([set("1", "message.max.bytes", "2000")], first));
  for (const finish of pending) {
    finish();
    await new Promise(setImmediate);
  }
  assert.is(await value, "stored");
});

test.run();
