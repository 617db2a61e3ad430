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

test("so does a group id that is no valid topic name", () => {
  for (const id of ["team:a.b", "équipe/a.b", "a.b@host 1", `${"x".repeat(250)}.b`]) {
    const ids = [id, id.replace(".", "-")];
    assert.equal(ids.filter(groupFilter(linkOf({ groups: id }))), [id]);
    assert.equal(ids.filter(groupFilter(linkOf({ excludeGroups: `x|${id}` }))), ids.slice(1));
  }
});

test("a group id with other operators selects itself, besides what it matches", () => {
  for (const id of ["billing (eu)", "a+b", "app[1]", "a|b", "$Default"]) {
    assert.ok(groupFilter(linkOf({ groups: id }))(id), id);
    assert.not(groupFilter(linkOf({ excludeGroups: id }))(id), id);
  }
});

test("regular expressions and empty values keep their meaning", () => {
  assert.equal(topics({ excludeTopics: "orders.*" }), ["payments"]);
  assert.equal(topics({ topics: "(orders.v1)" }), ["orders.v1", "orders-v1"]);
  assert.equal(changeOf({ groups: "" }), { groupPattern: "" });
});

test.run();
