// The first partition of a transaction often comes while the transaction before is still being
// completed. To wait here for a few ms costs less than to have the producer ask again.

import { type Clock, sleep } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { ErrorName } from "@odradek/protocol/errors";

export interface CompletionOptions {
  readonly clock: Clock;
  readonly config: ResolvedConfig;
}

/** The first pause. The markers of a transaction take about as long. */
const PAUSE_MS = 1;

/** Repeats an attempt for a short time while its result is CONCURRENT_TRANSACTIONS. */
export async function whenCompleted(
  { clock, config }: CompletionOptions,
  attempt: () => Promise<ErrorName>,
): Promise<ErrorName> {
  const untilMs = clock.monotonic() + config.value("add.partitions.to.txn.retry.backoff.max.ms");
  const pauseMsMax = config.value("add.partitions.to.txn.retry.backoff.ms");
  for (let retries = 0; ; retries++) {
    const error = await attempt();
    if (error !== "CONCURRENT_TRANSACTIONS" || clock.monotonic() >= untilMs) return error;
    await sleep(clock, exponentialBackoff(retries, PAUSE_MS, pauseMsMax));
  }
}
