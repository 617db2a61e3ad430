// The principal of a certificate, by rules as in Kafka's documentation.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BadMappingRule, readMappingRules } from "./mapping_rules.ts";

const test = suite("security/mapping_rules");

const DUKE = "CN=Duke,OU=ServiceUsers,O=Org,C=US";
const BILLING = "CN=billing.example.org,O=Shop";

const MAPPED: readonly [rules: string, name: string, principal: string | undefined][] = [
  ["DEFAULT", DUKE, DUKE],
  ["RULE:^CN=(.*?),.*$/$1/L,DEFAULT", "CN=Ab,O=b", "ab"],
  ["RULE:^CN=(.*?),.*$/$1/L,DEFAULT", "O=b", "O=b"],
  ["RULE:^CN=(.*),O=(.*)$/$2-$1/", "CN=a,O=b", "b-a"],
  ["RULE:^CN=(.*),O=(.*)$/$2-$1/", "CN=a", undefined],
  ["RULE:^CN=(.*?),OU=(.*?),O=(.*?),C=(.*?)$/$1@$2/U , DEFAULT", DUKE, "DUKE@SERVICEUSERS"],
  // Only what fits the whole name counts.
  ["RULE:CN=Duke/x/", DUKE, undefined],
  ["RULE:^CN=(\\w+).*$/$12/", DUKE, "Duke2"],
  ["RULE:^CN=(\\w+).*$/$4\\$1/", DUKE, "$4$1"],
  ["RULE:^CN=a\\/(.*)$/$1\\/b/", "CN=a/c", "c/b"],
  ["RULE:^CN=(?<who>\\w+).*$/${who}/", DUKE, "Duke"],
  ["RULE:(?i)^cn=(\\w+).*$/$1/", DUKE, "Duke"],
  // Java finds the empty end as well.
  ["RULE:(.*)/[$1]/", "CN=a", "[CN=a][]"],
  // Syntax that JavaScript lacks, or reads differently.
  ["RULE:^CN=(.*)\\Q.example.org\\E,.*$/$1/", BILLING, "billing"],
  ["RULE:\\ACN=(\\w+).*\\z/$1/", BILLING, "billing"],
  ["RULE:^CN=([\\w&&[^_]]+).*$/$1/", BILLING, "billing"],
  ["RULE:^CN=(\\p{Alnum}+).*$/$1/", BILLING, "billing"],
  ["RULE:^CN=([^.]++).*,(?i:o=shop)$/$1/", BILLING, "billing"],
  ["RULE:(?i)^CN=ä$/admin/", "CN=Ä", undefined],
  ["RULE:^CN=a\\sb$/admin/", "CN=a\u00a0b", undefined],
  // No rule is none that fits.
  ["", DUKE, undefined],
];

for (const [rules, name, principal] of MAPPED) {
  test(`"${rules}" makes ${principal} of ${name}`, () => {
    assert.is(readMappingRules(rules)(name), principal);
  });
}

const BAD = [
  "default",
  "RULE:bad",
  "RULE:^(.*)$/$1",
  "DEFAULT,RULE:^a$/b/X",
  "RULE:(/a/",
  "RULE:a/$/",
  "RULE:a/$1/",
  "RULE:(a)/${name}/",
  "RULE:\\y/a/",
  "RULE:\\p{InGreek}/a/",
  "RULE:(?:CN=(\\w+)|O=\\w+|,)+/$1/",
];

for (const rules of BAD) {
  test(`"${rules}" is refused`, () => {
    assert.throws(
      () => readMappingRules(rules),
      (error: unknown) => error instanceof BadMappingRule,
    );
  });
}

test.run();
