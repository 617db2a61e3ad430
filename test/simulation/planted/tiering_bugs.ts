// Each bug removes one of the six rules without which the manifest protocol loses records.

import { FENCING_RULES, type RuleChange } from "@odradek/tiered/testing/fencing_rules";
import type { Patch, PlantedBug } from "./planted_bug.ts";

const UNCOVERED = { caughtBy: ["manifests"], says: "In neither tier" };
const DANGLING = { caughtBy: ["manifests"], says: "Missing object" };

function without(name: string): Patch & Pick<PlantedBug, "more"> {
  const rule = FENCING_RULES.find((one) => one.name === name);
  if (rule === undefined) throw new Error(`Unknown fencing rule "${name}"`);
  const patchOf = ({ file, from, to }: RuleChange): Patch => ({ file, text: from, instead: to });
  return { ...patchOf(rule), ...(rule.more && { more: rule.more.map(patchOf) }) };
}

export const TIERING_BUGS: readonly PlantedBug[] = [
  {
    name: "writers_share_term",
    seed: 6,
    ...without("no two writers share a term"),
    caughtBy: ["manifests"],
  },
  {
    name: "manifest_not_confirmed",
    seed: 1,
    ...without("a writer lists again after it publishes"),
    ...UNCOVERED,
    // The listing remains for finding superseded keys, so that only the rule is missing.
    instead:
      "this.#superseded = (await listManifests(this.#log)).map((one) => one.key)" +
      ".filter((other) => other < key);",
  },
  {
    // The store lists manifests in descending order, and fences last. The broker sorts the result,
    // so that only a change during a listing can mislead it.
    name: "listings_unordered",
    seed: 1,
    ...without("listings must be ordered"),
    ...UNCOVERED,
    more: [
      {
        file: "packages/tiered/format/stored_log.ts",
        text: "return listed;",
        instead: "return listed.sort((a, b) => (a.key < b.key ? -1 : 1));",
      },
      {
        file: "packages/tiered/testing/simulated_bucket.ts",
        text: "this.faults.isUnordered ? a < b",
        instead: 'prefix.endsWith("manifest/") ? !/-0+$/.test(a) + a < !/-0+$/.test(b) + b',
      },
    ],
  },
  { name: "no_fence", seed: 14, ...without("a new leader writes a fence"), ...UNCOVERED },
  {
    name: "manifest_not_republished",
    seed: 5,
    ...without("a new leader republishes the manifest"),
    ...DANGLING,
  },
  { name: "higher_terms_swept", seed: 10, ...without("a sweep spares higher terms"), ...DANGLING },
];
