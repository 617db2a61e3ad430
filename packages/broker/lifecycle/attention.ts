// What a broker must not leave until its next heartbeat. Which news is urgent: `news.ts`.

import { type Clock, type NodeId, reason, sleep, type Uuid } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { Logger } from "@odradek/network";
import type { Lifecycle } from "./lifecycle.ts";
import { isSomebodyLeaving, lacksDirectories } from "./news.ts";

export interface AttentionOptions {
  readonly nodeId: NodeId;
  readonly image: () => ClusterImage;
  /** This broker's log directories that take no new replicas. */
  readonly cordoned: (image: ClusterImage) => readonly Uuid[];
  readonly lifecycle: Pick<Lifecycle, "beatSoon" | "registerAgain">;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "warn">;
  readonly signal: AbortSignal;
}

/** Between heartbeats while another broker wants to stop: a little longer each time. */
const PAUSE_MS_MIN = 5;
/** From then on the usual ones are enough. */
const PAUSE_MS_MAX = 2000;

export class Attention {
  readonly #options: AttentionOptions;
  #hasNews = false;
  #isBusy = false;

  constructor(options: AttentionOptions) {
    this.#options = options;
  }

  /** There is news: looks for what is to be done. */
  look(): void {
    this.#hasNews = true;
    if (!this.#isBusy) void this.#act();
  }

  async #act(): Promise<void> {
    const { signal, logger } = this.#options;
    this.#isBusy = true;
    while (this.#hasNews && !signal.aborted) {
      this.#hasNews = false;
      try {
        await this.#actOnce();
      } catch (error) {
        if (signal.aborted) break;
        logger.warn({ err: error }, `Cannot update the broker's registration: ${reason(error)}`);
      }
    }
    this.#isBusy = false;
  }

  async #actOnce(): Promise<void> {
    const { image, nodeId, lifecycle, clock, signal } = this.#options;
    if (lacksDirectories(image(), nodeId)) await lifecycle.registerAgain();
    if (this.#hasOtherCordons()) lifecycle.beatSoon();
    // Who wants to stop waits until all others have said that they know.
    for (let pauseMs = PAUSE_MS_MIN; pauseMs < PAUSE_MS_MAX; pauseMs *= 1.5) {
      if (this.#hasNews || !isSomebodyLeaving(image(), nodeId)) return;
      await sleep(clock, pauseMs, signal);
      lifecycle.beatSoon();
    }
  }

  /** Whether the controller knows of other cordoned directories than there are. */
  #hasOtherCordons(): boolean {
    const { image, nodeId, cordoned } = this.#options;
    const known = image().brokers.get(nodeId)?.cordonedDirectories ?? [];
    return `${[...cordoned(image())].sort()}` !== `${[...known].sort()}`;
  }
}
