// Matches the regular expressions of consumer groups against the topics, in the background. The
// result has only topics that the member whose heartbeat started the scan may describe.

import { reason } from "@odradek/base";
import { type Steps, WorkMeter } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";
import type { RequestContext } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import { matchTopics } from "../groups/assignors/topic_patterns.ts";
import type { PatternsResolvedCommand } from "../groups/consumer/commands.ts";
import { Slices } from "../calls/slices.ts";
import type { Services } from "./services.ts";

export type PatternResolverServices = Pick<
  Services,
  "clock" | "groups" | "hooks" | "image" | "logger"
>;

interface Scan {
  readonly groupId: string;
  /** Never empty. */
  readonly patterns: readonly string[];
  readonly context: RequestContext;
  readonly image: ClusterImage;
  /** The results for the first patterns. */
  readonly matches: PatternMatch[];
}

type PatternMatch = PatternsResolvedCommand["matches"][number];

/** A scan outlives its request, so it does not end with the connection. */
const NEVER = new AbortController().signal;
/** The work of one authorization, in the units of `WorkMeter`. */
const AUTHORIZATION_WORK = 16;
/** After these errors, the next coordinator starts a new scan. */
const COORDINATOR_CHANGES = /^(NOT_COORDINATOR|COORDINATOR_)/;

export class PatternResolver {
  readonly #services: PatternResolverServices;
  /**
   * At most one scan per group. They share one slice of the reactor, and take turns after each
   * pattern, so that a group with many expensive patterns does not hold up the others.
   */
  readonly #queue = new Map<string, Scan>();
  #isRunning = false;

  constructor(services: PatternResolverServices) {
    this.#services = services;
  }

  /** A scan in progress is not replaced: the coordinator notices if its result is outdated. */
  resolve(groupId: string, patterns: readonly string[], context: RequestContext): void {
    if (this.#queue.has(groupId)) return;
    const image = this.#services.image();
    this.#queue.set(groupId, { groupId, patterns, context, image, matches: [] });
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    const { clock, groups } = this.#services;
    const slices = new Slices(clock, NEVER);
    for (const [groupId, scan] of this.#queue) {
      const { patterns, matches, image } = scan;
      const report = (error: unknown): void => this.#report(groupId, error);
      try {
        matches.push(await slices.run(this.#match(patterns[matches.length] as string, scan)));
        this.#queue.delete(groupId);
        if (matches.length < patterns.length) {
          this.#queue.set(groupId, scan);
          continue;
        }
        const result = { groupId, matches, metadataEndOffset: image.endOffset };
        // The next scan does not wait for this group's replicas.
        groups.ask(groupId, { type: "patternsResolved", ...result }).catch(report);
      } catch (error) {
        this.#queue.delete(groupId);
        report(error);
      }
    }
    this.#isRunning = false;
  }

  *#match(pattern: string, { groupId, context, image }: Scan): Steps<PatternMatch> {
    yield;
    try {
      const topics = yield* this.#describable(yield* matchTopics(pattern, image), context);
      return { pattern, topics };
    } catch (error) {
      if (!(error instanceof Refusal) || error.error !== "INVALID_REGULAR_EXPRESSION") throw error;
      this.#report(groupId, error);
      return { pattern, topics: null };
    }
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
