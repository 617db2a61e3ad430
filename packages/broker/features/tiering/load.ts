// Loads the rest of this folder, on a broker with tiered storage.

import type { PrefixSweeper } from "./prefix_sweeper.ts";
import type { RemoteReader } from "./reading/remote_reader.ts";
import type { Tiering } from "./tiering.ts";

let tieringModule:
  | {
      Tiering: typeof Tiering;
      RemoteReader: typeof RemoteReader;
      PrefixSweeper: typeof PrefixSweeper;
    }
  | undefined;

/** A simulation calls this in advance, because an import does not run in simulated time. */
export async function loadTiering(): Promise<NonNullable<typeof tieringModule>> {
  return (tieringModule ??= {
    ...(await import("./tiering.ts")),
    ...(await import("./reading/remote_reader.ts")),
    ...(await import("./prefix_sweeper.ts")),
  });
}
