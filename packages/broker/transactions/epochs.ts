// The epochs of a producer id: 16 bits, of which no client gets the last, so that the coordinator
// can always fence the newest producer.

import { Refusal } from "@odradek/protocol/refusal";

/** The transaction.version of clients that ask for new epochs at each end (KIP-890). */
export const WITH_EPOCHS = 2;

const EPOCH_MAX = 32_767;
/** The last epoch that a client gets. */
export const CLIENT_EPOCH_MAX = EPOCH_MAX - 1;

/** Whether a producer needs another producer id instead of the next epoch. */
export function isExhausted(epoch: number): boolean {
  return epoch >= CLIENT_EPOCH_MAX;
}

export function raised(epoch: number): number {
  return Math.min(epoch + 1, EPOCH_MAX);
}

/**
 * Refuses clients that want an epoch for each transaction while the cluster has transaction.version
 * 0, since its records cannot tell that. Their knowledge of the features is outdated.
 */
export function checkClientVersion(
  { clientVersion }: { readonly clientVersion: number },
  clusterVersion: number,
): void {
  if (clientVersion > 0 && clusterVersion === 0) throw new Refusal("UNSUPPORTED_VERSION");
}
