// Decides whether new configs make a topic keep fewer records. Pure.

import type { ExpiryLimits } from "./record_counts.ts";

export interface ConfigTransition {
  readonly before: string | null;
  readonly after: string | null;
  /** Whether the new value is an inherited one, which the change does not state. */
  readonly isReset: boolean;
}

export interface TopicTransition {
  readonly topic: string;
  readonly configs: ReadonlyMap<string, ConfigTransition>;
}

/** The limits that become stricter; the others are Infinity. */
export interface Tightening extends ExpiryLimits {
  readonly startsCompaction: boolean;
  readonly isReset: boolean;
}

export function tighteningOf(configs: TopicTransition["configs"]): Tightening | undefined {
  const policy = configs.get("cleanup.policy");
  const has = (side: "before" | "after", name: string): boolean =>
    policy?.[side]?.includes(name) === true;
  const stricter = (key: string): number => {
    const [before = Infinity, after = Infinity] = (["before", "after"] as const).map((side) => {
      const text = configs.get(key)?.[side] ?? "";
      return has(side, "delete") && /^\s*\+?\d+\s*$/.test(text) ? Number(text) : Infinity;
    });
    return after < before ? after : Infinity;
  };
  const [ms, bytes] = [stricter("retention.ms"), stricter("retention.bytes")];
  const startsCompaction = has("after", "compact") && !has("before", "compact");
  if (ms === Infinity && bytes === Infinity && !startsCompaction) return undefined;
  const causes = [
    ms < Infinity && configs.get("retention.ms"),
    bytes < Infinity && configs.get("retention.bytes"),
    (startsCompaction || !has("before", "delete")) && policy,
  ];
  const isReset = causes.some((one) => one !== false && one?.isReset);
  return { ms, bytes, startsCompaction, isReset };
}
