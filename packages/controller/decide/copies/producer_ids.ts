// Keeps new producer ids apart from those of another cluster. Both count from 0, so a copied log
// would otherwise acknowledge a new producer's first batch as a duplicate, and drop it.

import type { ClusterImage } from "@odradek/metadata";
import { PRODUCER_ID_RANGE, producerIdRange } from "@odradek/metadata/copies";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";

/** Far below 2^52, from where a topic restore takes the ids of the producers in its batches. */
const PRODUCER_ID_MAX = 2 ** 50;

/** Skips a whole range too, since the source may have issued more ids after `sourceNextId`. */
export function jumpProducerIds(image: ClusterImage, sourceNextId: number): MetadataRecordDraft[] {
  if (sourceNextId > PRODUCER_ID_MAX) {
    throw new Refusal("INVALID_REQUEST", `Invalid producer id ${sourceNextId}: the limit is 2^50`);
  }
  const next = (producerIdRange(sourceNextId) + 2) * PRODUCER_ID_RANGE;
  if (image.nextProducerId >= next) return [];
  const nextProducerId = BigInt(next);
  return [{ type: "ProducerIdsRecord", brokerId: -1, brokerEpoch: -1n, nextProducerId }];
}
