// Interprets the settings of a client metrics subscription (KIP-714). Clients choose the strings
// that its patterns are matched against, so matching must not backtrack.

import { LinearPattern } from "@odradek/base/patterns/linear_pattern";
import { PatternError } from "@odradek/base/patterns/pattern_error";
import { CLIENT_METRICS_CONFIGS } from "./configs/catalogue.ts";
import type { SELECTORS } from "./configs/altering/client_metrics_settings.ts";

type Selector = (typeof SELECTORS)[number];

/** An unknown attribute matches no pattern. */
export type ClientAttributes = Readonly<Record<Selector, string | undefined>>;

export interface MetricsSubscription {
  readonly prefixes: readonly string[];
  readonly intervalMs: number;
  readonly matches: (client: ClientAttributes) => boolean;
  /** Why it can match no client. */
  readonly problem?: string;
}

export const INTERVAL_MS_DEFAULT: number = Number(CLIENT_METRICS_CONFIGS["interval.ms"].default);

export function readSubscription(settings: ReadonlyMap<string, string>): MetricsSubscription {
  const prefixes = listOf(settings.get("metrics"));
  const intervalMs = Number(settings.get("interval.ms")) || INTERVAL_MS_DEFAULT;
  const patterns = new Map<Selector, LinearPattern>();
  for (const selector of listOf(settings.get("match"))) {
    const [name = "", ...rest] = selector.split("=");
    try {
      patterns.set(name.trim() as Selector, new LinearPattern(rest.join("=").trim()));
    } catch (error) {
      if (!(error instanceof PatternError)) throw error;
      const remedy = "use RE2 syntax, which has no lookaround or backreferences";
      const problem = `cannot use ${selector}: ${error.message}; ${remedy}`;
      return { prefixes, intervalMs, matches: () => false, problem };
    }
  }
  const matches = (client: ClientAttributes): boolean =>
    [...patterns].every(([name, one]) => client[name] !== undefined && one.matches(client[name]));
  return { prefixes, intervalMs, matches };
}

function listOf(text = ""): string[] {
  return text.split(",").flatMap((item) => item.trim() || []);
}
