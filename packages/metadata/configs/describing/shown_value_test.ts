// Values of the metadata log as tools show them, and configurations as a log shows them.

import { inspect } from "node:util";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONFIG_RESOURCE } from "../../image.ts";
import { configOf } from "../resolved_config.ts";
import { shownValue } from "./shown_value.ts";

const test = suite("configs/describing/shown_value");

test("shownValue hides passwords of brokers, and values of unknown keys", () => {
  const { broker, topic } = CONFIG_RESOURCE;
  assert.is(shownValue(broker, "listener.name.a.ssl.key.password", "x"), "[hidden]");
  assert.is(shownValue(broker, "com.example.unknown", "x"), "[hidden]");
  assert.is(shownValue(broker, "log.retention.ms", "5"), "5");
  assert.is(shownValue(topic, "retention.ms", "5"), "5");
});

test("ResolvedConfig shows no values to a log", () => {
  const config = configOf({ "ssl.key.password": "hunter2" });
  for (const text of [JSON.stringify({ config }), inspect({ config }, { depth: 9 })]) {
    assert.not.match(text, "hunter2");
    assert.match(text, "1 settings");
  }
});

test.run();
