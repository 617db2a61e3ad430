// What the model of a share consumer and the real client have in common.

import type { Random } from "@odradek/base";
import { between, weighted } from "../../workload/chances.ts";
import type { Model } from "../model.ts";
import { type GroupPlan, TOPIC, TRANSIENT_TOPIC } from "../plan.ts";
import { isPoison } from "../producers.ts";

export interface MemberOptions {
  readonly model: Model;
  readonly group: GroupPlan;
  readonly name: string;
}

export interface Member {
  readonly name: string;
  run(): Promise<void>;
  /** Closes its sessions and leaves the group. */
  leave(): void;
  kill(): void;
  /** Called when a broker receives its accepts. */
  accepting?(partition: number, offsets: readonly number[]): void;
}

/** What a member does with one delivery. */
export interface Processing {
  readonly result: "accept" | "release" | "reject";
  readonly durationMs: number;
}

export function topicsOf({ plan }: Model): string[] {
  return plan.hasTransientTopic ? [TOPIC, TRANSIENT_TOPIC] : [TOPIC];
}

/** Some deliveries outlast their lock. Once the faults have ended, all are accepted at once. */
export function processingOf(options: MemberOptions, random: Random, value: string): Processing {
  if (!options.model.hasFaults) return { result: "accept", durationMs: 0 };
  const result = weighted<Processing["result"]>(random, [
    [30, "accept"],
    [5, "release"],
    [1, "reject"],
  ]);
  const durationMsMax = weighted(random, [
    [30, 0],
    [8, 300],
    [1, 3 * options.group.lockMs],
  ]);
  const durationMs = between(random, 0, durationMsMax);
  return { result: isPoison(value) ? "release" : result, durationMs };
}
