// Compares `sasl.kerberos.principal.to.local.rules` with Kafka's on generated rules and principals.

import { join } from "node:path";
import { Fault, type Random, seededRandom } from "@odradek/base";
import { readNameRules } from "@odradek/metadata/configs/security/kerberos/name_rules";
import { BadMappingRule } from "@odradek/metadata/configs/security/mapping_rules";
import { kafkaClasses, quickJava } from "../../harness/java/kafka.ts";
import { runCommand } from "../../harness/run_command.ts";
import type { Verdicts } from "../../harness/verdicts.ts";

const CASES = 20_000;
const REALM = "A.ORG";
const REALMS = [REALM, REALM, "B.ORG", "a.org", "EU.A.ORG", "", "A/B", "A@B"];
const SYLLABLES = ["kafka", "a", "Al", "ice", "-", ".", "_", "1", "42", "$", "$1", " ", "HOST"];
const FILTERS = [".*", String.raw`.*@A\.ORG`, "kafka.*", "[a-z]+", String.raw`\w+@.*`, "a|.*1", ""];
const SUBSTITUTIONS = String.raw`@.*/ @.*/ a/b \./_ ^(.)(.*)$/$2$1 (\w+)@(\w+).*/$2-$1 .*/user
  [^a-z]/ /- \d*/# (?i)al/$0$0 \$/\$\$ (a)|i/<$1> \p{Upper}/x (?<n>k)/$10`.split(/\s+/);

export async function compareNameRules(verdicts: Verdicts, seed: number): Promise<void> {
  const random = seededRandom(seed);
  const cases = Array.from({ length: CASES }, () => generate(random));
  const classes = await kafkaClasses();
  const args = [...quickJava(classes), "-cp", classes, join(import.meta.dirname, "NameRules.java")];
  const input = cases.map((fields) => `${fields.join("\t")}\n`).join("");
  const expected = (await runCommand("java", [...args, REALM], { input })).split("\n");
  const mapped = expected.filter((line) => line.startsWith("=")).length;
  verdicts.none(
    `name rules agree with Kafka's on ${CASES} principals, of which it maps ${mapped}`,
    cases.flatMap((fields, i) => {
      const own = map(fields);
      return own === expected[i] ? [] : `${fields.join(" | ")}: ${own}, Kafka ${expected[i]}`;
    }),
  );
}

function map([principal = "", ...rules]: readonly string[]): string {
  try {
    return `=${readNameRules(rules)(principal, REALM)}`;
  } catch (error) {
    if (error instanceof Fault || error instanceof BadMappingRule) return "rejected";
    throw error;
  }
}

/** A principal, followed by rules. */
function generate(random: Random): string[] {
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)] as T;
  const some = (make: () => string, length = 1 + random.below(4)) => Array.from({ length }, make);
  const rule = (): string => {
    if (random.below(5) === 0) return "DEFAULT";
    const count = pick([1, 2]);
    return [
      `RULE:[${count}:${pick(["$1", "$1", "$1@$0", `$${count}.$1`, `$1/$${count}`, "x$01"])}]`,
      pick(["", `(${pick(FILTERS)})`]),
      pick(["", `s/${pick(SUBSTITUTIONS)}/`, `s/${pick(SUBSTITUTIONS)}/g`]),
      pick(["", "", "/", "/L", "/U", "L"]),
      random.below(50) === 0 ? pick(["x", "((a))", "//", "g", "s/(/x/"]) : "",
    ].join("");
  };
  const components = some(() => some(() => pick(SYLLABLES)).join(""), pick([1, 1, 1, 2, 2, 2, 3]));
  return [`${components.join("/")}@${pick(REALMS)}`, ...some(rule)];
}
