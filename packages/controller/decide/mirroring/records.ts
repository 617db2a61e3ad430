// The records that store the state of mirroring: see metadata/mirroring/state.ts.

import type { Random } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";
import { PRODUCER_ID_RANGE, producerIdRange } from "@odradek/metadata/copies";
import { stateRecord } from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { issuedProducerIds, type Mirror } from "@odradek/metadata/mirroring/state";
import { errorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { jumpProducerIds } from "../copies/producer_ids.ts";
import { BATCH_RECORDS_MAX, type SlicedDecision } from "../decision.ts";

export type Records = readonly MetadataRecordDraft[];

/** A jump has a random length, so that the clusters of a chain get different ranges. */
const JUMP_RANGES_MAX = 1024;

export function mirrorRecord(
  image: ClusterImage,
  topic: string,
  value: Mirror | null,
): MetadataRecordDraft {
  return stateRecord(image, EXTENSION_STATE.mirror, { name: topic, value });
}

/** Leaves the current range of producer ids, and notes which of them running producers may have. */
export function producerJumpRecords(image: ClusterImage, random: Random): Records {
  const { nextProducerId } = image;
  const issued = issuedProducerIds(image);
  const first = issued.length === 0 ? 0 : producerIdRange(nextProducerId) * PRODUCER_ID_RANGE;
  return [
    ...jumpProducerIds(image, nextProducerId + random.below(JUMP_RANGES_MAX) * PRODUCER_ID_RANGE),
    stateRecord(image, EXTENSION_STATE.issuedProducerIds, {
      value: [...issued, [first, nextProducerId]],
    }),
  ];
}

/** Rejects records that the controller would split into several batches. */
export function atomic(records: Records): Records {
  if (records.length <= BATCH_RECORDS_MAX) return records;
  const message = `The change needs ${records.length} records; the limit is ${BATCH_RECORDS_MAX}`;
  throw new Refusal("POLICY_VIOLATION", message);
}

interface Outcome {
  readonly errorCode: number;
  readonly errorMessage?: string | null | undefined;
}

/** The records of another API's decision. Throws the first error of its reply as a Refusal. */
export function* recordsOf(decision: SlicedDecision<readonly Outcome[]>): Steps<Records> {
  const { records, reply } = yield* decision;
  const failed = reply.find(({ errorCode }) => errorCode !== 0);
  if (failed === undefined) return records;
  throw new Refusal(errorName(failed.errorCode), failed.errorMessage ?? undefined);
}
