// Reads a node's part of a report: its log, its directories, its threads. Only nodes of this
// project have one.

import { addressText, type Clock, Fault, type Timer } from "@odradek/base";
import { DescribeCluster } from "@odradek/protocol/messages/describe_cluster";
import { NodeReport, type ReportSection } from "@odradek/protocol/messages/odradek/node_report";
import type { RequestDraft, Response } from "@odradek/protocol/schema/mod";
import type { Link, LinkAskOptions } from "../cluster/link.ts";
import { BrokerRefused, throwIfRefused } from "../refused.ts";

export type { ReportSection };

export interface ReportFile {
  /** The file's path within the section. */
  readonly name: string;
  readonly bytes: Uint8Array;
}

export interface ReadReportOptions {
  /** `topic-0`: the one that section "partition" is about. */
  readonly partition?: string | undefined;
  /** The time over which section "traffic" measures. */
  readonly windowMs?: number;
  /** Time for the whole section. Default: 60 s. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

const TIMEOUT_MS = 60_000;

/**
 * Yields the files of a section as they arrive. Needs Describe and DescribeConfigs on the cluster,
 * Alter for profiles and heap snapshots. Throws BrokerRefused without it, and with
 * UNSUPPORTED_VERSION for nodes that tell no report, such as Kafka's; throws Fault "network" if the
 * node does not answer, or the time is up. The connection can be used for other sections meanwhile.
 */
export async function* readReport(
  link: Link,
  section: ReportSection,
  { partition = "", windowMs = 0, timeoutMs = TIMEOUT_MS, signal }: ReadReportOptions = {},
): AsyncGenerator<ReportFile> {
  const time = new TimeLimit(link.clock, timeoutMs, () => {
    const seconds = Math.round(timeoutMs / 100) / 10;
    return `${addressText(link.address)} did not return its ${section} within ${seconds} s`;
  });
  // A heap snapshot pauses the reactor of this connection, for longer than a request may take.
  const options = section === "heap" ? { timeoutMs } : {};
  let reportId = 0;
  let isComplete = false;
  try {
    await time.limit(checkAnswers(link));
    let begun: Uint8Array[] = [];
    while (!isComplete) {
      signal?.throwIfAborted();
      const request = { section, partition, windowMs, reportId };
      const answer = await time.limit(ask(link, request, options));
      throwIfRefused(answer.errorCode, answer.errorMessage);
      ({ reportId, isComplete } = answer);
      for (const { name, content, hasMore } of answer.parts) {
        begun.push(content);
        if (hasMore) continue;
        yield { name, bytes: begun.length === 1 ? content : Buffer.concat(begun) };
        begun = [];
      }
    }
  } finally {
    time.end();
    // The node would wait for a while for the client to request the rest.
    if (reportId !== 0 && !isComplete && link.isOpen) {
      ask(link, { section, reportId, isEnd: true }).catch(() => undefined);
    }
  }
}

/** Stops waiting when the time is up. The connection stays open: others may use it. */
class TimeLimit {
  readonly #over: Promise<never>;
  readonly #timer: Timer;

  constructor(clock: Clock, ms: number, what: () => string) {
    const { promise, reject } = Promise.withResolvers<never>();
    this.#over = promise;
    this.#over.catch(() => undefined);
    this.#timer = clock.schedule(ms, () => reject(new Fault("network", what())));
  }

  async limit<T>(promise: Promise<T>): Promise<T> {
    return await Promise.race([promise, this.#over]);
  }

  end(): void {
    this.#timer.cancel();
  }
}

/** A node that does not know a request closes the connection, as one does that wants a login. */
async function checkAnswers(link: Link): Promise<void> {
  if (link.versionOf(DescribeCluster) === undefined) return;
  await link.ask(DescribeCluster, { includeClusterAuthorizedOperations: false });
}

async function ask(
  link: Link,
  request: RequestDraft<typeof NodeReport>,
  options: LinkAskOptions = {},
): Promise<Response<typeof NodeReport>> {
  try {
    return await link.ask(NodeReport, request, { ...options, isUnlisted: true });
  } catch (error) {
    if (request.reportId !== 0 || !(error instanceof Fault && / has ended\b/.test(error.message))) {
      throw error;
    }
    const where = addressText(link.address);
    const what = `${where} does not support reports: it runs Kafka or an older Odradek`;
    throw new BrokerRefused("UNSUPPORTED_VERSION", what);
  }
}
