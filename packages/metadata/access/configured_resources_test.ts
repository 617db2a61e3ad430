// Which dynamic configs belong to resources with ACLs of their own.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONFIG_RESOURCE, configKey, EMPTY_IMAGE } from "../image.ts";
import { configuredResources } from "./configured_resources.ts";

const test = suite("configuredResources");

test("returns topics and groups, but not brokers or client metrics", () => {
  let { configs } = EMPTY_IMAGE;
  for (const [name, type] of Object.entries(CONFIG_RESOURCE)) {
    configs = configs.with(configKey(type, `a ${name}`), new Map([["key", "value"]]));
  }
  const found = [...configuredResources({ configs })].map(({ type, name }) => `${type}:${name}`);
  assert.equal(found.sort(), ["Group:a group", "Topic:a topic"]);
});

test.run();
