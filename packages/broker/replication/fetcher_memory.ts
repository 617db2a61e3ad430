// The memory for the responses that the replica and mirror fetchers of one reactor receive.

import type { Clock } from "@odradek/base";
import { SpareBuffers } from "@odradek/network/incoming/spare_buffers";

/** A batch of the default maximum size. */
const RESPONSE_BYTES_MIN = 1024 * 1024;

/** One reactor's shares of the memory plan. */
export interface FetcherMemoryLimits {
  /** The buffers that are kept for reuse. */
  readonly spareBytes: number;
  /** The responses in flight, of the replica fetchers or of one mirror link. */
  readonly responseBytes: number;
}

const UNLIMITED: FetcherMemoryLimits = { spareBytes: Infinity, responseBytes: Infinity };

export class FetcherMemory {
  /** Connections share them: allocating for each one causes full garbage collections. */
  readonly spares: SpareBuffers;
  readonly responseBytes: number;

  constructor(clock: Clock, { spareBytes, responseBytes }: FetcherMemoryLimits = UNLIMITED) {
    this.spares = new SpareBuffers(clock, spareBytes);
    this.responseBytes = responseBytes;
  }

  /** The limit on one response while so many fetchers run. */
  responseBytesMax(fetchers: number): number {
    return Math.max(RESPONSE_BYTES_MIN, Math.floor(this.responseBytes / Math.max(1, fetchers)));
  }
}
