// The six rules without which the manifest protocol loses records, each with the change of the
// source that removes it. Simulations apply them to show that they detect the loss.

export interface RuleChange {
  /** Relative to the repository. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

export interface FencingRule extends RuleChange {
  readonly name: string;
  /** Another place that enforces the rule. */
  readonly more?: readonly RuleChange[];
}

const FENCED_MANIFEST = "packages/tiered/writing/fenced_manifest.ts";

export const FENCING_RULES: readonly FencingRule[] = [
  {
    name: "no two writers share a term",
    file: "packages/tiered/writing/writers.ts",
    from: "Number(Atomics.add(this.#options.termCounter, 0, 1n))",
    to: "0",
    more: [{ file: FENCED_MANIFEST, from: "this.#checkUnused(listed);", to: "" }],
  },
  {
    name: "a writer lists again after it publishes",
    file: FENCED_MANIFEST,
    from: "await this.#confirm(key);",
    to: "",
  },
  {
    // Removing it has an effect only with `BucketFaults.isUnordered`.
    name: "listings must be ordered",
    file: "packages/tiered/format/stored_log.ts",
    from: "throw unorderedListing(prefix);",
    to: ";",
  },
  {
    name: "a new leader writes a fence",
    file: FENCED_MANIFEST,
    from: "await this.#writeFence();",
    to: "",
  },
  {
    name: "a new leader republishes the manifest",
    file: FENCED_MANIFEST,
    from: "await this.publish(manifest);",
    to: "this.#confirmed = manifest;",
  },
  {
    name: "a sweep spares higher terms",
    file: "packages/tiered/writing/sweeps.ts",
    from: "if (name.term > basis.term) return false;",
    to: "",
  },
];
