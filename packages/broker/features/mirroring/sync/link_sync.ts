// Polls a source for everything but records. Each broker copies the offsets of its own groups, and
// the live broker with the lowest id also copies topics, ACLs and quotas.

import { mirroredTopics } from "@odradek/metadata/mirroring/state";
import type { MirrorProblem } from "@odradek/protocol/messages/odradek/mirrors";
import { delay, type MirrorContext, problem, problemsOf } from "../context.ts";
import type { SourceCluster } from "../source/source_cluster.ts";
import { liveBrokers } from "../status.ts";
import type { SentAccess } from "./access_sync.ts";
import { missingPermissions } from "./check.ts";
import { GroupSync } from "./group_sync.ts";
import { findStragglers, isResolved, syncTopics } from "./topic_sync.ts";

const INTERVAL_MS = 5000;
const ROUND_MS_MAX = 60_000;
const PROBLEMS_MAX = 100;

export class LinkSync {
  /** The problems of the last round. */
  #problems: MirrorProblem[] = [problem("The source has not been read yet")];
  readonly #context: MirrorContext;
  readonly #cluster: SourceCluster;
  readonly #groups: GroupSync;
  #finishedMs = Infinity;
  /** For `syncTopics`. */
  readonly #sent: SentAccess = new Map();
  #running: Promise<unknown> = Promise.resolve();
  /** The final round that has not begun. Callers share it, so that retries do not pile up. */
  #queuedFlush: Promise<MirrorProblem[]> | undefined;
  #quietSinceMs = Infinity;

  constructor(context: MirrorContext, cluster: SourceCluster) {
    this.#context = context;
    this.#cluster = cluster;
    this.#groups = new GroupSync(context, cluster);
    void this.#run();
  }

  get problems(): MirrorProblem[] {
    const { clock, metadata } = this.#context;
    const problems = this.#problems.filter((one) => !isResolved(metadata.image, one));
    if (clock.monotonic() - this.#finishedMs < ROUND_MS_MAX) return problems;
    return [...problems, problem("Group offsets and topics were not read for over a minute")];
  }

  /** Runs a round that begins after this call, and returns what prevents a promotion. */
  flush(quietMs: number): Promise<MirrorProblem[]> {
    if (quietMs > 0)
      this.#quietSinceMs = Math.min(this.#quietSinceMs, this.#context.clock.monotonic() - quietMs);
    return (this.#queuedFlush ??= this.#enqueue(() => {
      const quietSinceMs = this.#quietSinceMs;
      [this.#queuedFlush, this.#quietSinceMs] = [undefined, Infinity];
      return problemsOf("read the source", this.#round(true, quietSinceMs));
    }));
  }

  async #run(): Promise<void> {
    const { signal, logger, metadata } = this.#context;
    // A new link starts while the reactor is still applying its record.
    await metadata.until(metadata.newest.endOffset);
    while (!signal.aborted) {
      const problems = (await this.#enqueue(() => this.#poll())).slice(0, PROBLEMS_MAX);
      if (signal.aborted) return;
      const known = new Set(this.#problems.map(withoutNumbers));
      for (const { message } of problems.filter((one) => !known.has(withoutNumbers(one)))) {
        logger.warn(`Link ${this.#cluster.name}: ${message}`);
      }
      [this.#problems, this.#finishedMs] = [problems, this.#context.clock.monotonic()];
      await delay(this.#context, INTERVAL_MS);
    }
  }

  /** Rounds do not overlap, since an earlier one could overwrite the offsets of a later one. */
  #enqueue(run: () => Promise<MirrorProblem[]>): Promise<MirrorProblem[]> {
    const round = this.#running.then(run);
    this.#running = round;
    return round;
  }

  async #poll(): Promise<MirrorProblem[]> {
    const problems = await problemsOf("read the source", this.#round(false, Infinity));
    const { link } = this.#cluster;
    if (link === undefined) return problems;
    const retaining = this.#groups.retain(
      link,
      problems.some(({ topic }) => topic === ""),
    );
    return [...problems, ...(await problemsOf("renew group offsets", retaining))];
  }

  async #round(isFinal: boolean, quietSinceMs: number): Promise<MirrorProblem[]> {
    const [context, cluster] = [this.#context, this.#cluster];
    const { link } = cluster;
    if (link === undefined || link.isPaused) return isFinal ? [problem("The link is paused")] : [];
    const isFirstBroker = liveBrokers(context)[0] === context.nodeId;
    if (link.isClosed && mirroredTopics(context.metadata.image, link.name).length === 0) {
      return isFirstBroker ? await this.#watchAfterCutover() : [];
    }
    const metadata = await cluster.metadata(null, { withPermissions: isFinal });
    const round = { link, metadata, isFinal, quietSinceMs, sent: this.#sent };
    const steps = [problemsOf("copy group offsets", this.#groups.run(round))];
    if (isFirstBroker) steps.push(problemsOf("copy topics", syncTopics(context, cluster, round)));
    if (isFirstBroker && !isFinal) {
      steps.push(problemsOf("check promoted topics", findStragglers(context, cluster, metadata)));
    }
    // A source silently omits the groups that its principal may not describe.
    const hidden = isFinal ? missingPermissions({ ...metadata, topics: [] }, link.settings) : [];
    return [...hidden, ...(await Promise.all(steps)).flat()];
  }

  /** After the cutover of a whole link, an unreachable source is expected. */
  async #watchAfterCutover(): Promise<MirrorProblem[]> {
    const [context, cluster] = [this.#context, this.#cluster];
    const finding = cluster.metadata(null).then((one) => findStragglers(context, cluster, one));
    return (await problemsOf("read the source", finding)).filter(({ isWarning }) => isWarning);
  }
}

/** A problem is logged once, even if its counts or addresses change. */
function withoutNumbers({ topic, message }: MirrorProblem): string {
  return `${topic} ${message.replace(/\d+/g, "")}`;
}
