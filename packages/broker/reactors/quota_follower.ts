// Keeps the quotas of a reactor as the newest metadata has them.

import { type ClientQuotaImages, type ClusterImage, hostsIn, quotaLookup } from "@odradek/metadata";
import type { Lookup } from "@odradek/metadata/configs/mod";
import type { ClientQuotas, Logger } from "@odradek/network";

export interface QuotaFollowerOptions {
  readonly quotas: ClientQuotas;
  /** Absent: quotas of hosts that are named match no address. */
  readonly lookup?: Lookup | undefined;
  readonly logger: Pick<Logger, "warn">;
}

export class QuotaFollower {
  readonly #options: QuotaFollowerOptions;
  #images: ClientQuotaImages | undefined;

  constructor(options: QuotaFollowerOptions) {
    this.#options = options;
  }

  follow({ clientQuotas }: ClusterImage): void {
    if (clientQuotas === this.#images) return;
    this.#images = clientQuotas;
    this.#options.quotas.follow(quotaLookup(clientQuotas));
    const named = hostsIn(clientQuotas);
    if (named.length > 0) void this.#locate(clientQuotas, named);
  }

  /** Applies the quotas of hosts when their addresses are known. */
  async #locate(images: ClientQuotaImages, named: readonly string[]): Promise<void> {
    const { lookup, logger, quotas } = this.#options;
    const hosts = new Map<string, string>();
    for (const host of named) {
      try {
        const address = await lookup?.(host);
        if (address !== undefined) hosts.set(address, host);
      } catch (err) {
        logger.warn(
          { err },
          `The quota for ${host} has no effect: the host name cannot be resolved`,
        );
      }
    }
    if (images === this.#images) quotas.follow(quotaLookup(images, hosts));
  }
}
