// While this node is the active controller and has nothing to write: an empty record at intervals
// (KIP-835). Who follows the metadata sees by its age that it has not fallen behind. Not where the
// disk is full: a log that cannot be written ends the node, and an idle one should outlive that.

import { type Clock, Fault, reason, type Timer } from "@odradek/base";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import type { Controller } from "./controller.ts";
import type { MetadataDecision } from "./decide/decision.ts";

export interface IdleRecordsOptions {
  readonly controller: Pick<Controller, "decide">;
  /** Returns the end of the metadata log. */
  readonly endOffset: () => number;
  /** Returns the free space of the log's volume. */
  readonly usableBytes: () => Promise<number>;
  readonly config: ResolvedConfig;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "debug">;
}

/** A full disk has less: what others write meanwhile takes the rest. */
const ROOM_BYTES_MIN = 16 * 1024 * 1024;

const decideNothing = (): MetadataDecision<undefined> => ({
  records: [{ type: "NoOpRecord" }],
  reply: undefined,
});

export class IdleRecords {
  readonly #options: IdleRecordsOptions;
  readonly #everyMs: number;
  #timer: Timer | undefined;
  #seenEndOffset = 0;

  constructor(options: IdleRecordsOptions) {
    this.#options = options;
    this.#everyMs = options.config.value("metadata.max.idle.interval.ms");
  }

  /** This node has become the active controller, or is it no more. */
  activity(isActive: boolean): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (isActive && this.#everyMs > 0) this.#plan();
  }

  stop(): void {
    this.activity(false);
  }

  #plan(): void {
    const { clock, endOffset } = this.#options;
    this.#seenEndOffset = endOffset();
    const timer = clock.schedule(this.#everyMs, () => void this.#carryOut(timer));
    this.#timer = timer;
  }

  async #carryOut(timer: Timer): Promise<void> {
    const { controller, endOffset, usableBytes, logger } = this.#options;
    try {
      const isIdle = endOffset() === this.#seenEndOffset;
      if (isIdle && await usableBytes() >= ROOM_BYTES_MIN) await controller.decide(decideNothing);
    } catch (error) {
      if (!(error instanceof Refusal || error instanceof Fault)) throw error;
      // Whoever is the active controller by now does it; or it is not known what room there is.
      logger.debug({ err: error }, `Cannot write a no-op record: ${reason(error)}`);
    }
    if (this.#timer === timer) this.#plan();
  }
}
