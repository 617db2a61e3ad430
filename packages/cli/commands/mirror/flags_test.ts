// The names and regular expressions by which a link selects topics and groups.

import { groupFilter, topicFilter } from "@odradek/metadata/mirroring/selection";
import { DEFAULT_SETTINGS } from "@odradek/operations/mirroring/links";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type SettingFlags, settingsOf } from "./flags.ts";

const test = suite("mirror flags");

const NAMES = ["orders.v1", "orders-v1", "payments"];
type Flags = Partial<SettingFlags>;
const changeOf = (flags: Flags) => settingsOf(flags as SettingFlags);
const linkOf = (flags: Flags) => ({ ...DEFAULT_SETTINGS, ...changeOf(flags) });
const topics = (flags: Flags): string[] => NAMES.filter(topicFilter(linkOf(flags)));
const groups = (flags: Flags): string[] => NAMES.filter(groupFilter(linkOf(flags)));

test("a name selects or excludes only itself", () => {
  assert.equal(topics({ topics: "orders.v1" }), ["orders.v1"]);
  assert.equal(topics({ excludeTopics: "orders.v1|payments" }), ["orders-v1"]);
  assert.equal(groups({ groups: "orders.v1" }), ["orders.v1"]);
  assert.equal(groups({ excludeGroups: "orders.v1" }), ["orders-v1", "payments"]);
});

test("regular expressions and empty values keep their meaning", () => {
  assert.equal(topics({ excludeTopics: "orders.*" }), ["payments"]);
  assert.equal(topics({ topics: "(orders.v1)" }), ["orders.v1", "orders-v1"]);
  assert.equal(changeOf({ groups: "" }), { groupPattern: "" });
});

test.run();
