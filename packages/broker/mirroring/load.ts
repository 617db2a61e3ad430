// Loads the rest of this folder, if the broker has `odradek.mirror.links` or a client needs it.

import { type ClusterImage, CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { MIRRORING_KEY_PREFIX } from "@odradek/metadata/copies";
import type { MirrorParts } from "./context.ts";
import type { ReactorMirrors } from "./reactor_mirrors.ts";
import type { MirrorService } from "./service.ts";

let loaded: typeof ReactorMirrors | undefined;

/** A simulation calls this in advance, because an import does not run in simulated time. */
export async function loadMirroring(): Promise<typeof ReactorMirrors> {
  return (loaded ??= (await import("./reactor_mirrors.ts")).ReactorMirrors);
}

export interface LazyMirrors extends MirrorService {
  start(): Promise<unknown>;
  stop(): void;
}

export function lazyMirrors(parts: () => MirrorParts): LazyMirrors {
  const stopping = new AbortController();
  let starting: Promise<ReactorMirrors> | undefined;
  const start = () =>
    (starting ??= loadMirroring().then((Mirrors) => new Mirrors(parts(), stopping.signal)));
  return {
    start,
    stop: () => stopping.abort(),
    report: async () => (await start()).report(),
    describe: async () =>
      hasMirrored(parts().metadata.image) ? (await start()).describe() : { links: [] },
    check: async (call) => (await start()).check(call),
    flush: async (call) => (await start()).flush(call),
    verify: async (partition, call) => (await start()).verify(partition, call),
  };
}

/** The console polls every cluster for links, which must not load the modules. */
function hasMirrored({ configs }: ClusterImage): boolean {
  const keys = configs.get(configKey(CONFIG_RESOURCE.broker, ""))?.keys() ?? [];
  return [...keys].some((key) => key.startsWith(MIRRORING_KEY_PREFIX));
}
