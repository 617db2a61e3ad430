// Metrics of the stalls that the watchdog detects.

import { STALL_KINDS, type Stalls } from "../../watchdog/stalls.ts";
import type { Family } from "../family.ts";

export function stallFamilies(stalls: Pick<Stalls, "count" | "current">): Family[] {
  const longestMs = (kind: string): number =>
    Math.max(0, ...stalls.current.filter((stall) => stall.kind === kind).map(({ ms }) => ms));
  return [
    {
      name: "odradek_stalls_total",
      help: "Stalls of a thread, a ring, the metadata apply or a disk.",
      type: "counter",
      samples: STALL_KINDS.map((kind) => ({ labels: { kind }, value: stalls.count(kind) })),
    },
    {
      name: "odradek_stall_seconds",
      help: "Duration of the longest stall in progress; 0 if there is none.",
      type: "gauge",
      samples: STALL_KINDS.map((kind) => ({ labels: { kind }, value: longestMs(kind) / 1000 })),
    },
  ];
}
