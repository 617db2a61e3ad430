// Matches the regular expressions of consumer groups against the topics, in the background. The
// result has only topics that the member whose heartbeat started the scan may describe.

import { reason } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { RequestContext } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import { type Steps, WorkMeter } from "../groups/assignors/steps.ts";
import { matchTopics } from "../groups/assignors/topic_patterns.ts";
import { Slices } from "../slices.ts";
import type { Services } from "./services.ts";

export type PatternResolverServices = Pick<
  Services,
  "clock" | "groups" | "hooks" | "image" | "logger"
>;

interface Scan {
  readonly groupId: string;
  readonly patterns: readonly string[];
  readonly context: RequestContext;
}

/** A scan outlives its request, so it does not end with the connection. */
const NEVER = new AbortController().signal;
/** The work of one authorization, in the units of `WorkMeter`. */
const AUTHORIZATION_WORK = 16;
/** After these errors, the next coordinator starts a new scan. */
const COORDINATOR_CHANGES = /^(NOT_COORDINATOR|COORDINATOR_)/;

export class PatternResolver {
  readonly #services: PatternResolverServices;
  /** At most one scan per group. They run in turn, so they share one slice of the reactor. */
  readonly #queue = new Map<string, Scan>();
  #isRunning = false;

  constructor(services: PatternResolverServices) {
    this.#services = services;
  }

  resolve(groupId: string, patterns: readonly string[], context: RequestContext): void {
    this.#queue.set(groupId, { groupId, patterns, context });
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    const { clock, groups, image: newestImage } = this.#services;
    const slices = new Slices(clock, NEVER);
    for (const [groupId, scan] of this.#queue) {
      this.#queue.delete(groupId);
      const report = (error: unknown): void => this.#report(groupId, error);
      try {
        const image = newestImage();
        const matches = await slices.run(this.#matchAll(scan, image));
        const result = { groupId, matches, metadataEndOffset: image.endOffset };
        // The next scan does not wait for this group's replicas.
        groups.ask(groupId, { type: "patternsResolved", ...result }).catch(report);
      } catch (error) {
        report(error);
      }
    }
    this.#isRunning = false;
  }

  *#matchAll({ groupId, patterns, context }: Scan, image: ClusterImage) {
    const matches: { pattern: string; topics: string[] | null }[] = [];
    for (const pattern of patterns) {
      yield;
      try {
        const topics = yield* this.#describable(yield* matchTopics(pattern, image), context);
        matches.push({ pattern, topics });
      } catch (error) {
        if (!(error instanceof Refusal) || error.error !== "INVALID_REGULAR_EXPRESSION")
          throw error;
        this.#report(groupId, error);
        matches.push({ pattern, topics: null });
      }
    }
    return matches;
  }

  *#describable(names: readonly string[], context: RequestContext): Steps<string[]> {
    const meter = new WorkMeter();
    const allowed: string[] = [];
    for (const name of names) {
      if (this.#services.hooks.allows(context, "Describe", { type: "Topic", name })) {
        allowed.push(name);
      }
      if (meter.isDue(AUTHORIZATION_WORK)) yield;
    }
    return allowed;
  }

  #report(groupId: string, error: unknown): void {
    if (error instanceof Refusal && COORDINATOR_CHANGES.test(error.error)) return;
    const text = `Cannot resolve the regular expressions of group "${groupId}": ${reason(error)}`;
    this.#services.logger.warn({ group: groupId }, text);
  }
}
