// A row of the table of planted states. Each has several, because a report takes ten seconds.

import type { ClusterOptions } from "../harness/layout.ts";
import type { Site } from "./site.ts";
import type { TOOLS } from "./tools.ts";

export interface HealthScenario {
  readonly name: string;
  /** The other scenarios run nightly. */
  readonly runsInCi?: true;
  readonly cluster: ClusterOptions;
  /** Starts the nodes, and plants the states. */
  readonly plant: (site: Site) => Promise<void>;
  /** What each tool must report, by the rule's code. If it is empty, no tool may have a finding. */
  readonly expected: Readonly<Record<string, RegExp>>;
  /** Default: all tools. */
  readonly tools?: readonly (keyof typeof TOOLS)[];
  /** Further assertions, once all tools have reported the states. */
  readonly verify?: (site: Site) => Promise<void>;
}
