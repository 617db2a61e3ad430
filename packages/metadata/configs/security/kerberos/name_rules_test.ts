// Examples of name rules. The task `kerberos` compares generated ones with Kafka.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { problemOfNameRules, readNameRules } from "./name_rules.ts";

const test = suite("Kerberos name rules");

for (const [rules, principal, expected] of [
  ["DEFAULT", "kafka/host@A", "kafka"],
  ["DEFAULT", "alice@B", /no rule applies, and the default realm is A/],
  ["DEFAULT", "a/b/c@A", /expected name@REALM/],
  ["DEFAULT", String.raw`admin\/x@A`, /expected name@REALM/],
  ["RULE:[1:$1@$0](.*@B)s/@.*///L,DEFAULT", "Alice@B", "alice"],
  ["RULE:[1:$1@$0](.*@B)s/@.*///L,DEFAULT", "Alice@A", "Alice"],
  ["RULE:[1:$1],RULE:[2:$2.$1]s/a/o/", "a/aa@B", "oa.a"],
  ["RULE:[2:$2.$1]s/a/o/g/U", "a/aa@B", "OO.O"],
  ["RULE:[1:$1](adm)", "admin@A", /no rule applies/],
  ["RULE:[1:$1@$0],DEFAULT", "a@A", /the result a@A contains/],
] as const) {
  test(`${rules} maps ${principal} to ${expected}`, () => {
    const map = (): string => readNameRules(rules.split(","))(principal, "A");
    if (typeof expected === "string") assert.is(map(), expected);
    else assert.throws(map, expected);
  });
}

test("an invalid rule is named", () => {
  for (const rule of ["default", "RULE:[1:$2]", "RULE:[1:$1](*)", "RULE:[1:$1]s/a/$1/"]) {
    assert.match(problemOfNameRules(["DEFAULT", rule]) ?? "", rule);
  }
});

test.run();
