// The option names of the admin calls that change a cluster.

import type { OptionNames } from "./check_options.ts";

/** For `CreateOptions`, `AlterOptions` and the options of `updateFeatures`. */
export function validateOnlyNames(of: string): OptionNames<{ readonly validateOnly?: boolean }> {
  return { of, known: { validateOnly: true }, foreign: { dryRun: "validateOnly" } };
}
