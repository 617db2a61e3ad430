// Polls a source for everything but records. Each broker copies the offsets of its own groups, and
// the live broker with the lowest id also copies topics, ACLs and quotas.

import { mirroredTopics } from "@odradek/metadata/mirroring/state";
import type { MirrorProblem } from "@odradek/protocol/messages/odradek/mirrors";
import { delay, type MirrorContext, problem, problemsOf } from "../context.ts";
import type { SourceCluster } from "../source/source_cluster.ts";
import { liveBrokers } from "../status.ts";
import { missingPermissions } from "./check.ts";
import { GroupSync } from "./group_sync.ts";
import { findStragglers, type SentAccess, syncTopics } from "./topic_sync.ts";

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

  constructor(context: MirrorContext, cluster: SourceCluster) {
    this.#context = context;
    this.#cluster = cluster;
    this.#groups = new GroupSync(context, cluster);
    void this.#run();
  }

  get problems(): MirrorProblem[] {
    if (this.#context.clock.monotonic() - this.#finishedMs < ROUND_MS_MAX) return this.#problems;
    return [...this.#problems, problem("Group offsets and topics were not read for over a minute")];
  }

  /** Runs a round that begins after this call, and returns what prevents a promotion. */
  flush(quietMs: number): Promise<MirrorProblem[]> {
    return this.#enqueue(true, quietMs > 0 ? this.#context.clock.monotonic() - quietMs : Infinity);
  }

  async #run(): Promise<void> {
    const { signal, logger } = this.#context;
    while (!signal.aborted) {
      const problems = (await this.#enqueue(false)).slice(0, PROBLEMS_MAX);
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
  #enqueue(isFinal: boolean, quietSinceMs = Infinity): Promise<MirrorProblem[]> {
    const round = this.#running.then(() =>
      problemsOf("read the source", this.#round(isFinal, quietSinceMs)),
    );
    this.#running = round;
    return round;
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
