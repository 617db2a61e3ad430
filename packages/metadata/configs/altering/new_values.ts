// Checks that apply only to the broker values that a request sets. A value that Kafka or an earlier
// release has stored does not block changes of other keys.

import { referencesIn } from "@odradek/base/texts/references";
import { Refusal } from "@odradek/protocol/refusal";
import { problemOfPasswordKey } from "../credentials/checks.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import { problemOfNewReference } from "../sources/dynamic_references.ts";

/** Throws Refusal INVALID_REQUEST for a reference outside a password key, or a placeholder. */
export function checkNewBrokerValues(
  values: readonly { readonly name: string; readonly value: string | null }[],
  config: ResolvedConfig,
): void {
  for (const { name, value } of values) {
    if (value === null) continue;
    const problem =
      referencesIn(value).length > 0
        ? problemOfNewReference(name, value)
        : problemOfPasswordKey(name, value, config);
    if (problem !== undefined) {
      throw new Refusal("INVALID_REQUEST", `Cannot use ${name}: ${problem}`);
    }
  }
}
