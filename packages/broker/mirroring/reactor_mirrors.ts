// Runs the links of the metadata on one reactor. Each reactor copies the records of the partitions
// that it leads (records/); the first one also copies this broker's share of the rest (sync/).

import { Fault, onAbort } from "@odradek/base";
import { linkNamed, linksOf, mirroredTopics } from "@odradek/metadata/mirroring/state";
import { Refusal } from "@odradek/protocol/refusal";
import type { CallOutcome } from "../partitions/refused.ts";
import { delay, failureText, type MirrorContext, type MirrorParts } from "./context.ts";
import { LinkFetchers } from "./records/link_fetchers.ts";
import { verifySlice } from "./records/verify.ts";
import type { LinkReport, MirrorService } from "./service.ts";
import { SourceCluster } from "./source/source_cluster.ts";
import { describeLink } from "./status.ts";
import { checkSource } from "./sync/check.ts";
import { LinkSync } from "./sync/link_sync.ts";

interface RunningLink {
  readonly source: SourceCluster;
  readonly fetchers: LinkFetchers;
  readonly sync: LinkSync | undefined;
  readonly stopping: AbortController;
}

/** Polling finds elections, reopened logs and moves between reactors alike. */
const SCAN_INTERVAL_MS = 250;

export class ReactorMirrors implements MirrorService {
  readonly #context: MirrorContext;
  readonly #running = new Map<string, RunningLink>();

  constructor(parts: MirrorParts, signal: AbortSignal) {
    const { broker, ports, diagnostics } = parts.reactor;
    const { clock, random } = ports;
    const { nodeId } = broker.node;
    this.#context = { ...parts, nodeId, clock, random, logger: diagnostics.logger, signal };
    onAbort(signal, () => {
      for (const name of this.#running.keys()) this.#stop(name);
    });
    // Without a source nothing can be fetched, and each call scans for itself.
    if (parts.config().value("odradek.mirror.links").length > 0) void this.#run();
  }

  async report(): Promise<LinkReport[]> {
    this.#scan();
    return [...this.#running].map(([link, { fetchers, sync }]) => {
      const topics = mirroredTopics(this.#context.metadata.image, link);
      const partitionCount = topics.reduce((sum, one) => sum + one.partitions.length, 0);
      return { link, partitionCount, problems: sync?.problems ?? [], ...fetchers.report() };
    });
  }

  readonly describe = (): ReturnType<MirrorService["describe"]> =>
    outcomeOf(async () => {
      const links = linksOf(this.#context.metadata.image);
      return { links: await Promise.all(links.map((one) => describeLink(this.#context, one))) };
    });

  readonly check: MirrorService["check"] = ({ link, settings }) =>
    outcomeOf(() => checkSource(this.#context, link, settings));

  readonly flush: MirrorService["flush"] = ({ link, quietMs }) =>
    outcomeOf(async () => ({ problems: await (this.#find(link).sync as LinkSync).flush(quietMs) }));

  readonly verify: MirrorService["verify"] = (ref, call) =>
    outcomeOf(() => verifySlice(this.#context, this.#find(call.link).source, { ...ref, ...call }));

  async #run(): Promise<void> {
    while (!this.#context.signal.aborted) {
      this.#scan();
      await delay(this.#context, SCAN_INTERVAL_MS);
    }
  }

  #scan(): void {
    const { metadata, signal } = this.#context;
    if (signal.aborted) return;
    for (const [name, { source }] of this.#running) {
      const link = linkNamed(metadata.image, name);
      if (link?.settings.sourceClusterId !== source.clusterId) this.#stop(name);
    }
    for (const { name, settings } of linksOf(metadata.image)) {
      (this.#running.get(name) ?? this.#start(name, settings.sourceClusterId)).fetchers.scan();
    }
  }

  #start(name: string, clusterId: string): RunningLink {
    const stopping = new AbortController();
    const context = { ...this.#context, signal: stopping.signal };
    const source = new SourceCluster(context, name, clusterId);
    const sync = context.reactor.index === 0 ? new LinkSync(context, source) : undefined;
    const running = { source, sync, stopping, fetchers: new LinkFetchers(context, source) };
    this.#running.set(name, running);
    return running;
  }

  #stop(name: string): void {
    this.#running.get(name)?.stopping.abort(new Fault("network", `Link ${name} has stopped`));
    this.#running.delete(name);
  }

  #find(name: string): RunningLink {
    this.#scan();
    const running = this.#running.get(name);
    if (running !== undefined) return running;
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
