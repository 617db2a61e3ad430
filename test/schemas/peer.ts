// Another implementation that the schema formats or the serdes are compared with.

import { fileURLToPath } from "node:url";

export type { LibraryPeer as SchemaPeer, PeerRun } from "../libraries/run_peers.ts";

export function programPath(name: string): string {
  return fileURLToPath(new URL(`programs/${name}`, import.meta.url));
}
