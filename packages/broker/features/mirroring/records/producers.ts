// What a cutover must know about the producers of a mirrored partition.

import type { ClusterImage } from "@odradek/metadata";
import {
  COPY_EPOCH_GAP,
  isCopiedEpoch,
  PRODUCER_ID_RANGE,
  producerIdRange,
} from "@odradek/metadata/copies";
import { issuedProducerIds, type Mirror } from "@odradek/metadata/mirroring/state";
import type { MirrorPartitionStatus } from "@odradek/protocol/messages/odradek/mirrors";
import type { Replica } from "../../../replica/replica.ts";

const SHARED_IDS_MAX = 10;

export function producerStatus(
  image: ClusterImage,
  { log }: Replica,
  { completeMs, firstEpoch }: Mirror,
): Pick<MirrorPartitionStatus, "openTransactions" | "sharedProducerIds"> {
  const current = producerIdRange(image.nextProducerId) * PRODUCER_ID_RANGE;
  const issued = [...issuedProducerIds(image), [current, current + PRODUCER_ID_RANGE] as const];
  const producers = log.producerCount === 0 ? [] : log.producers.all();
  // A former primary already had the batches from before its source was promoted.
  const isMirrored = (offset: number): boolean =>
    completeMs === undefined ||
    !isCopiedEpoch(log.epochs.epochAt(offset), firstEpoch - COPY_EPOCH_GAP);
  const shared = producers.filter(
    ({ producerId: id, batches }) =>
      issued.some(([first, end]) => id >= first && id < end) &&
      isMirrored(Math.max(log.logStartOffset, batches.at(-1)?.lastOffset ?? log.endOffset)),
  );
  return {
    openTransactions: producers.filter((one) => one.transactionFirstOffset >= 0).length,
    sharedProducerIds: shared.slice(0, SHARED_IDS_MAX).map(({ producerId }) => producerId),
  };
}
