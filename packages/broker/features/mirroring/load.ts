// Loads the rest of this folder, if the broker has `odradek.mirror.links` or a client needs it.

import type { ClusterImage } from "@odradek/metadata";
import { allState } from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import type { MirrorParts } from "./context.ts";
import { FailoverHolds } from "./failover_holds.ts";
import type { ReactorMirrors } from "./reactor_mirrors.ts";
import type { MirrorService } from "./service.ts";

let loaded: typeof ReactorMirrors | undefined;

/** A simulation calls this in advance, because an import does not run in simulated time. */
export async function loadMirroring(): Promise<typeof ReactorMirrors> {
  return (loaded ??= (await import("./reactor_mirrors.ts")).ReactorMirrors);
}

export interface LazyMirrors extends MirrorService {
  /** Call it before any replica is opened. */
  holdCleanup(): void;
  start(): Promise<unknown>;
}

export function lazyMirrors(parts: () => MirrorParts): LazyMirrors {
  let starting: Promise<ReactorMirrors> | undefined;
  let holds: FailoverHolds | undefined;
  const start = (): Promise<ReactorMirrors> => (starting ??= attachMirrors(parts(), holds));
  return {
    holdCleanup: () => {
      holds = attachHolds(parts());
    },
    start,
    report: async () => (await start()).report(),
    // The console polls every cluster for links, which must not load the modules.
    describe: async () =>
      hasMirrors(parts().metadata.image) ? (await start()).describe() : { links: [] },
    check: async (call) => (await start()).check(call),
    flush: async (call) => (await start()).flush(call),
    reviewGroups: async (call) => (await start()).reviewGroups(call),
    verify: async (partition, call) => (await start()).verify(partition, call),
    compare: async (partition, call) => (await start()).compare(partition, call),
  };
}

function hasMirrors(image: ClusterImage): boolean {
  const { link, mirror } = EXTENSION_STATE;
  return allState(image).some(({ kind }) => kind === link || kind === mirror);
}

function attachHolds({ reactor, data }: MirrorParts): FailoverHolds | undefined {
  const { config } = reactor.broker.node;
  const links = [...new Set(config.value("odradek.mirror.links"))];
  if (links.length === 0) return undefined;
  const checkIntervalMs = config.value("log.retention.check.interval.ms");
  const [{ clock }, { logger }] = [reactor.ports, reactor.diagnostics];
  const replicas = () => data.partitions.all();
  const holds = new FailoverHolds({ links, checkIntervalMs, replicas, clock, logger });
  data.features.attach("failover holds", holds);
  return holds;
}

async function attachMirrors(parts: MirrorParts, holds?: FailoverHolds): Promise<ReactorMirrors> {
  const Mirrors = await loadMirroring();
  const mirrors = new Mirrors(parts);
  parts.data.features.attach("mirroring", mirrors, parts.data.partitions.all());
  holds?.start(mirrors.readPromoted);
  return mirrors;
}
