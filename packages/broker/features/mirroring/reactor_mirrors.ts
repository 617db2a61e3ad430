// Runs the links of the metadata on one reactor. Each reactor copies the records of the partitions
// that it leads (records/); the first one also copies this broker's share of the rest (sync/).

import { Fault } from "@odradek/base";
import { type ClusterImage, EMPTY_IMAGE } from "@odradek/metadata";
import { linkNameProblem } from "@odradek/metadata/mirroring/selection";
import {
  describedLinks,
  linkNamed,
  linksOf,
  type Mirror,
  mirroredTopics,
  mirrorOf,
} from "@odradek/metadata/mirroring/state";
import { Refusal } from "@odradek/protocol/refusal";
import type { CallOutcome } from "../../calls/refused.ts";
import type { ReplicaFeature } from "../../replica/feature.ts";
import type { Replica } from "../../replica/replica.ts";
import { allows } from "../../replica/states.ts";
import { failureText, type MirrorContext, type MirrorParts } from "./context.ts";
import type { ReadPromoted } from "./failover_holds.ts";
import { LinkFetchers } from "./records/link_fetchers.ts";
import { ProgressFiles } from "./records/progress_file.ts";
import { recordProgress } from "./records/progress_recorder.ts";
import { verifySlice } from "./records/verify.ts";
import type { LinkReport, MirrorService } from "./service.ts";
import { readPromotedTopics } from "./source/promoted_topics.ts";
import { SourceCluster } from "./source/source_cluster.ts";
import { describeLink } from "./status.ts";
import { compareLog } from "./switch/divergence.ts";
import { findLostOffsets } from "./switch/lost_offsets.ts";
import { checkSource } from "./sync/check.ts";
import { reviewGroups } from "./sync/group_review.ts";
import { LinkSync } from "./sync/link_sync.ts";

interface RunningLink {
  readonly source: SourceCluster;
  readonly fetchers: LinkFetchers;
  readonly sync: LinkSync | undefined;
  readonly stopping: AbortController;
}

export class ReactorMirrors implements MirrorService, ReplicaFeature {
  readonly #context: MirrorContext;
  readonly #progress: ProgressFiles;
  readonly #running = new Map<string, RunningLink>();
  /** The mirrors that this reactor leads. */
  readonly #led = new Set<Replica>();
  readonly #closing = new AbortController();
  /** The metadata that replicas follow. `metadata.image` has it only once all of them do. */
  #image: ClusterImage = EMPTY_IMAGE;

  constructor(parts: MirrorParts) {
    const { signal } = this.#closing;
    const { broker, ports, diagnostics } = parts.reactor;
    const { clock, random } = ports;
    const { nodeId } = broker.node;
    this.#context = { ...parts, nodeId, clock, random, logger: diagnostics.logger, signal };
    this.#progress = new ProgressFiles(this.#context);
    if (parts.reactor.index !== 0) return;
    void recordProgress(this.#context, this.#progress);
    for (const problem of broker.node.config.value("odradek.mirror.links").map(linkNameProblem)) {
      const remedy = "No command can use it: correct odradek.mirror.links";
      if (problem !== undefined) diagnostics.logger.warn(`${problem}. ${remedy}`);
    }
  }

  metadataChanged(image: ClusterImage): void {
    const hasSameConfigs = image.configs === this.#image.configs;
    this.#image = image;
    if (hasSameConfigs || this.#closing.signal.aborted) return;
    for (const [name, { source }] of this.#running) {
      if (linkNamed(image, name)?.settings.sourceClusterId !== source.clusterId) this.#stop(name);
    }
    for (const { name, settings } of linksOf(image)) {
      if (!this.#running.has(name)) this.#start(name, settings.sourceClusterId);
    }
  }

  roleChanged(replica: Replica): void {
    if (allows(replica, "mirror")) this.#led.add(replica);
    else if (!this.#led.delete(replica)) return;
    const mirror = this.#mirrorOf(replica);
    for (const { fetchers } of this.#running.values()) fetchers.follow(replica, mirror);
  }

  /** A halt and a cutover are changes of the topic's config. */
  configured(replica: Replica): void {
    this.roleChanged(replica);
  }

  close(): void {
    this.#closing.abort();
    for (const name of this.#running.keys()) this.#stop(name);
  }

  async report(): Promise<LinkReport[]> {
    return [...this.#running].map(([link, { fetchers, sync }]) => {
      const topics = mirroredTopics(this.#context.metadata.image, link);
      const partitionCount = topics.reduce((sum, one) => sum + one.partitions.length, 0);
      const report = fetchers.report();
      const problems = [...(sync?.problems ?? []), ...report.problems];
      return { link, partitionCount, ...report, problems };
    });
  }

  readonly describe = (): ReturnType<MirrorService["describe"]> =>
    outcomeOf(async () => {
      const links = describedLinks(this.#context.metadata.image);
      return { links: await Promise.all(links.map((one) => describeLink(this.#context, one))) };
    });

  readonly check: MirrorService["check"] = ({ link, settings }) =>
    outcomeOf(() => checkSource(this.#context, link, settings));

  readonly flush: MirrorService["flush"] = ({ link, quietMs }) =>
    outcomeOf(async () => ({ problems: await (this.#find(link).sync as LinkSync).flush(quietMs) }));

  readonly reviewGroups: MirrorService["reviewGroups"] = (call) =>
    outcomeOf(() =>
      call.resyncedTopic === ""
        ? reviewGroups(this.#context, call)
        : findLostOffsets(this.#context, this.#find(call.link).source, call.resyncedTopic),
    );

  readonly verify: MirrorService["verify"] = (ref, call) =>
    outcomeOf(() => verifySlice(this.#context, this.#find(call.link).source, { ...ref, ...call }));

  readonly compare: MirrorService["compare"] = (ref, call) =>
    outcomeOf(() =>
      compareLog(this.#context, this.#running.get(call.link)?.source, { ...ref, ...call }),
    );

  readonly readPromoted: ReadPromoted = (link) => readPromotedTopics(this.#context, link);

  #start(name: string, clusterId: string): void {
    const stopping = new AbortController();
    const context = { ...this.#context, signal: stopping.signal };
    const source = new SourceCluster(context, name, clusterId);
    const sync = context.reactor.index === 0 ? new LinkSync(context, source) : undefined;
    const fetchers = new LinkFetchers(context, source, this.#progress);
    this.#running.set(name, { source, sync, stopping, fetchers });
    for (const replica of this.#led) fetchers.follow(replica, this.#mirrorOf(replica));
  }

  #mirrorOf(replica: Replica): Mirror | undefined {
    // After a resync, the name of a replica that is about to be dropped belongs to a new topic.
    const isCurrent = this.#led.has(replica) && this.#image.topics.has(replica.topicId);
    const mirror = isCurrent ? mirrorOf(this.#image, replica.topic) : undefined;
    // A switch changes the config a moment before the epoch.
    const isEarly = mirror?.completeMs !== undefined && replica.leaderEpoch < mirror.firstEpoch;
    return isEarly ? undefined : mirror;
  }

  #stop(name: string): void {
    this.#running.get(name)?.stopping.abort(new Fault("network", `Link ${name} has stopped`));
    this.#running.delete(name);
  }

  #find(name: string): RunningLink {
    const running = this.#running.get(name);
    if (running?.source.link !== undefined) return running;
    throw new Refusal("RESOURCE_NOT_FOUND", `Link ${name} does not exist`);
  }
}

/** Clients retry NETWORK_EXCEPTION. */
async function outcomeOf<T extends object>(action: () => Promise<T>): Promise<CallOutcome<T>> {
  try {
    return await action();
  } catch (error) {
    const detail = failureText(error);
    if (error instanceof Refusal) return { refused: error.error, detail };
    const isTransient = error instanceof Fault && error.kind === "network";
    return { refused: isTransient ? "NETWORK_EXCEPTION" : "INVALID_REQUEST", detail };
  }
}
