// The record sizes of the bulk load, which change in a fixed cycle of phases.

import type { Random } from "@odradek/base";
import { VALUE_BYTES_MAX } from "./runs.ts";

export interface Phase {
  readonly name: string;
  readonly bytesMin: number;
  readonly bytesMax: number;
}

/** Small and large sizes alternate. The large ones make up for the rate that tiny ones miss. */
const PHASES: readonly Phase[] = [
  { name: "1-100 B", bytesMin: 1, bytesMax: 100 },
  { name: "64 KB-1 MB", bytesMin: 64 << 10, bytesMax: 1 << 20 },
  { name: "100 B-2 KB", bytesMin: 100, bytesMax: 2 << 10 },
  { name: "1-4 MB", bytesMin: 1 << 20, bytesMax: VALUE_BYTES_MAX },
  { name: "2-64 KB", bytesMin: 2 << 10, bytesMax: 64 << 10 },
  { name: "1 B-1 MB", bytesMin: 1, bytesMax: 1 << 20 },
];
const PHASE_MS_TARGET = 50_000;
const RUN_RECORDS_MAX = 400;

/** Each third of the soak has the same whole number of cycles, so the thirds are comparable. */
export function phaseAt(elapsedMs: number, durationMs: number): Phase {
  const cyclesPerThird = Math.ceil(durationMs / 3 / (PHASES.length * PHASE_MS_TARGET));
  const phaseMs = durationMs / 3 / cyclesPerThird / PHASES.length;
  return PHASES[Math.floor(elapsedMs / phaseMs) % PHASES.length] as Phase;
}

/** Value lengths for about `bytes` in all, uniform on a logarithmic scale. */
export function drawLengths(phase: Phase, bytes: number, random: Random): number[] {
  const lengths: number[] = [];
  for (let left = bytes; left > 0 && lengths.length < RUN_RECORDS_MAX;) {
    const factor = (phase.bytesMax / phase.bytesMin) ** (random.below(1001) / 1000);
    const length = Math.floor(phase.bytesMin * factor);
    lengths.push(length);
    left -= length;
  }
  return lengths;
}
