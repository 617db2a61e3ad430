// Loads the rest of this folder, if the broker has `odradek.mirror.links` or a client needs it.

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
    describe: async () => (await start()).describe(),
    check: async (call) => (await start()).check(call),
    flush: async (call) => (await start()).flush(call),
    verify: async (partition, call) => (await start()).verify(partition, call),
  };
}
