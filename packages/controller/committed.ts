// What a quorum tells whoever keeps state by its log.

import type { Epoch } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { LoadedSnapshot } from "./snapshots/load.ts";

/** Who hears what the quorum has agreed on. */
export interface Committed {
  /** Committed batches, in order, each once. They take effect in the last step. */
  committed(bytes: Uint8Array, endOffset: number): Steps;
  /** A snapshot of the leader takes the place of everything before. */
  restored(snapshot: LoadedSnapshot): void;
  /** This node may act as the controller of this epoch, or may not any more. */
  leads(epoch: Epoch | undefined): void;
}
