// The validation and the defaults of a group's configs.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BROKER_CONFIGS, GROUP_CONFIGS } from "../catalogue.ts";
import { configOf, describeGroup } from "../mod.ts";
import { checkGroupSettings } from "./group_settings.ts";

const test = suite("configs/group_settings");

const CONFIG = configOf({});
const check = (name: string, value: unknown) => (): void =>
  checkGroupSettings(new Map([[name, `${value}`]]), CONFIG);

test("every minimum and maximum that a broker has for a group config is enforced", () => {
  let count = 0;
  for (const name of Object.keys(GROUP_CONFIGS)) {
    for (const [side, step] of Object.entries({ min: -1, max: 1 })) {
      const key = name.replace(/^(\w+)\.(num\.)?/, `group.$1.${side}.`);
      if (!(key in BROKER_CONFIGS)) continue;
      const limit = Number(CONFIG.read(key).value);
      check(name, limit)();
      assert.throws(check(name, limit + step), /must be/, key);
      count++;
    }
  }
  assert.ok(count > 20);
});

test("the list of tags may be empty, but a tag may not", () => {
  const name = "streams.rack.aware.assignment.tags";
  for (const tags of ["", "zone, cluster"]) check(name, tags)();
  for (const tags of ["zone,,cluster", "zone, "]) assert.throws(check(name, tags), /empty tag/);
});

test("an unset task assignor is described as the one in use", () => {
  const configs = describeGroup(new Map(), CONFIG);
  assert.is(configs.find(({ name }) => name === "streams.assignor.name")?.value, "sticky");
});

test.run();
