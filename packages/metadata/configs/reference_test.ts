// The page of all keys holds what the tables hold.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BROKER_CONFIGS, GROUP_CONFIGS, TOPIC_CONFIGS } from "./catalogue.ts";
import { REFUSED } from "./ignored.ts";
import { referencePage } from "./reference.ts";

const test = suite("configs/reference");
const page = referencePage();

test("referencePage has one row for every key", () => {
  for (const keys of [BROKER_CONFIGS, TOPIC_CONFIGS, GROUP_CONFIGS]) {
    for (const name of Object.keys(keys)) assert.ok(page.includes(`\n| \`${name}\` | `), name);
  }
});

test("referencePage shows a row as the table has it", () => {
  const row = "| `num.partitions` | int | `1` | an integer, at least 1 | read-only | " +
    "Default partition count of a new topic. |";
  assert.ok(page.includes(row));
});

test("referencePage has as many cells in every row of a table as in its head", () => {
  let cells = 0;
  for (const line of page.split("\n")) {
    const here = line.startsWith("|") ? line.replaceAll("\\|", "").split("|").length : 0;
    if (here !== 0 && cells !== 0) assert.is(here, cells, line);
    cells = here;
  }
});

test("referencePage names what is refused and what is ignored", () => {
  const texts = [
    "`create.topic.policy.class.name` | Java classes",
    "`sasl.login.class` | Java",
    "zookeeper",
  ];
  for (const text of texts) {
    assert.ok(page.includes(text), text);
  }
});

test("referencePage lists a key in the appendix exactly if it has no effect", () => {
  const [body = "", appendix = ""] = page.split("\n## Appendix: keys without effect\n");
  for (const keys of [BROKER_CONFIGS, TOPIC_CONFIGS, GROUP_CONFIGS]) {
    for (const { name, hasEffect } of Object.values(keys)) {
      const row = `\n| \`${name}\` | `;
      assert.equal([body.includes(row), appendix.includes(row)], [hasEffect, !hasEffect], name);
    }
  }
});

test("referencePage lists no key as both rejected and ignored", () => {
  assert.ok(page.includes("\n- `zookeeper.*`"));
  for (const { name } of REFUSED) assert.not.ok(page.includes(`\n- \`${name}\``), name);
});

test.run();
