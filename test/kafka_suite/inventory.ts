// The classes that do not run, and the check that every class with a cluster is in a list.

import type { JvmPool } from "./jvm_pool.ts";
import { CLASSES, readRows } from "./plan.ts";

/** The reasons in omitted.tsv, as the compatibility page describes them. */
export const OMISSIONS = {
  internals: "they call the broker's Java objects, or read its JVM's metrics",
  plugin: "they need a Java plugin in the broker",
  duplicate: "the same tests run in another class",
  disabled: "Kafka has disabled their tests",
  "not-run": "not run yet, although at least some of their tests should apply",
} as const;

export interface OmittedClass {
  readonly release: string;
  readonly className: string;
  readonly reason: string;
  readonly explanation: string;
}

export const OMITTED: readonly OmittedClass[] = readRows("omitted.tsv").map(
  ([release = "", className = "", reason = "", explanation = ""]) => {
    return { release, className, reason, explanation };
  },
);

/** The jars of each release whose classes must all be listed. 4.3 has those that 4.4 lacks. */
const COVERED_JARS = { "4.4.0": /./, "4.3.1": /-integration-tests-|^connect-/ };

/** Returns the differences between the jars and the two lists. */
export async function checkInventory(jvms: Pick<JvmPool, "inventory">): Promise<string[]> {
  const problems: string[] = [];
  for (const [release, covered] of Object.entries(COVERED_JARS)) {
    const unmatched = new Set(
      [...CLASSES, ...OMITTED]
        .filter((one) => one.release === release)
        // A class in java/ stands for the one that it extends.
        .map((one) => one.className.replace(/^suite\./, "kafka.api.")),
    );
    for (const [jar, classes] of Object.entries(await jvms.inventory(release))) {
      for (const name of classes) {
        if (unmatched.delete(name) || !covered.test(jar)) continue;
        problems.push(`${name} of ${jar} starts a cluster: add it to classes.tsv or omitted.tsv`);
      }
    }
    for (const name of unmatched)
      problems.push(`${name} is listed, but Kafka ${release} has no such class with a cluster`);
  }
  return problems;
}
