// The metadata records with which a recovered quorum begins. The surviving log may lack the last
// committed records, and the brokers of the lost controllers may have lost their data. Pure.

import { runSteps } from "@odradek/base/steps";
import {
  applyBatch,
  type ClusterImage,
  type MetadataState,
  recordVersion,
} from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { partitionRecord } from "@odradek/metadata/snapshots";
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecordDraft,
} from "@odradek/protocol/schemas/metadata/mod";
import { decideFenceBrokers } from "../decide/fence_broker.ts";
import { type ReplicaLoss, SurvivingReplicas } from "./surviving_replicas.ts";

/** An upper limit for the elections, of the quorum or of a partition, in the lost records. */
export const EPOCH_GAP = 10_000;
/** The same for producer ids: 10,000 blocks. */
const PRODUCER_ID_GAP = 10_000_000;

export interface RecoveryOptions extends ReplicaLoss {
  readonly config: ResolvedConfig;
}

export function recoveryRecords(
  { image, unfinished }: MetadataState,
  { config, ...loss }: RecoveryOptions,
): MetadataRecordDraft[] {
  const abort = { type: "AbortTransactionRecord", reason: "quorum recovery" } as const;
  const parts: (readonly MetadataRecordDraft[])[] = [unfinished === undefined ? [] : [abort]];
  let next = image;
  const add = (drafts: readonly MetadataRecordDraft[]): void => {
    parts.push(drafts);
    next = imageAfter(next, drafts);
  };
  add(skippedEpochs(next));
  // The surviving broker leaves every ISR when it registers again. If the lost brokers were still
  // in them, only those would remain eligible to lead, although they may come back empty.
  for (const id of loss.lost) {
    const broker = next.brokers.get(id);
    if (broker !== undefined) add(runSteps(decideFenceBrokers(next, [broker], { config })).records);
  }
  add(new SurvivingReplicas(next, loss).records());
  // A producer id that was issued twice would make brokers drop records as duplicates.
  const nextProducerId = BigInt(image.nextProducerId + PRODUCER_ID_GAP);
  add([{ type: "ProducerIdsRecord", brokerId: -1, brokerEpoch: -1n, nextProducerId }]);
  return parts.flat();
}

/**
 * Replicas and clients may know leader epochs that this log lacks. If one were used again, replicas
 * with different records in it would look identical.
 */
function skippedEpochs(image: ClusterImage): MetadataRecordDraft[] {
  return [...image.topics.values()].flatMap(({ id, partitions }) =>
    partitions.map((partition) =>
      partitionRecord(image, id, {
        ...partition,
        leaderEpoch: (partition.leaderEpoch + EPOCH_GAP) as typeof partition.leaderEpoch,
        partitionEpoch: partition.partitionEpoch + EPOCH_GAP,
      }),
    ),
  );
}

function imageAfter(image: ClusterImage, drafts: readonly MetadataRecordDraft[]): ClusterImage {
  const records = drafts.map((draft) =>
    decodeMetadataRecord(encodeMetadataRecord(draft, recordVersion(draft.type, image))),
  );
  const batch = { endOffset: image.endOffset, epoch: image.epoch, records };
  return applyBatch({ image, unfinished: undefined }, batch).image;
}
