// Says why a broker that serves is not ready yet: its replicas have to catch up after the start.
// Looks at the metadata that the main thread has anyway; only while replicas are missing for longer
// the reactors are asked how far they are.

import type { Clock, NodeId } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { Logger } from "@odradek/network";
import type { Figures } from "../figures.ts";
import { MissingReplicas } from "./missing_replicas.ts";

export interface CatchingUpOptions {
  readonly nodeId: NodeId;
  readonly image: () => ClusterImage;
  readonly figures: { read(): Promise<Pick<Figures, "of" | "trafficOfAll">> };
  readonly clock: Pick<Clock, "monotonic">;
  readonly logger: Pick<Logger, "info" | "warn">;
}

const MEASURE_MS = 5000;
const EXAMPLES_MAX = 5;
const MB = 1e6;

export class CatchingUp {
  readonly #options: CatchingUpOptions;
  #missing: MissingReplicas | undefined;
  #beganMs = 0;
  #measuredMs = 0;
  #isMeasuring = false;
  #copiedBytes = 0;
  #isOver = false;

  constructor(options: CatchingUpOptions) {
    this.#options = options;
  }

  /** Whether the replicas have caught up once: from then on there is never a reason. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Looks again. Call it only when the broker serves: what is missing at the first call counts. */
  reason(): string | undefined {
    if (this.#isOver) return undefined;
    const { image, nodeId, clock } = this.#options;
    const nowMs = clock.monotonic();
    if (this.#missing === undefined) {
      this.#missing = new MissingReplicas(image(), nodeId);
      this.#beganMs = this.#measuredMs = nowMs;
    }
    const missing = this.#missing;
    missing.look(image());
    if (missing.count === 0 || missing.areStuck) {
      this.#end(missing, nowMs);
      return undefined;
    }
    if (nowMs - this.#measuredMs >= MEASURE_MS) void this.#measure(missing, nowMs);
    const copied = `${Math.round(this.#copiedBytes / MB)} MB copied so far`;
    return `${missing.count} of ${missing.total} replicas are not in sync yet, ${copied}`;
  }

  #end(missing: MissingReplicas, nowMs: number): void {
    this.#isOver = true;
    this.#missing = undefined;
    const { logger } = this.#options;
    const { count, total } = missing;
    const seconds = ((nowMs - this.#beganMs) / 1000).toFixed(1);
    if (count > 0) {
      const more = count > EXAMPLES_MAX ? ", …" : "";
      const names = missing.examples(EXAMPLES_MAX).join(", ") + more;
      logger.warn(
        `${count} of ${total} replicas are not catching up: the node is ready without them ` +
          `after ${seconds} s: ${names}`,
      );
    } else if (total > 0) {
      logger.info(`All replicas are in sync again: ${total} have caught up within ${seconds} s`);
    }
  }

  async #measure(missing: MissingReplicas, nowMs: number): Promise<void> {
    if (this.#isMeasuring) return;
    this.#isMeasuring = true;
    this.#measuredMs = nowMs;
    try {
      const figures = await this.#options.figures.read();
      this.#copiedBytes = figures.trafficOfAll("replicationBytesIn") || this.#copiedBytes;
      missing.measure((topicId, partition) => figures.of(topicId, partition)?.get("endOffset"));
    } finally {
      this.#isMeasuring = false;
    }
  }
}
