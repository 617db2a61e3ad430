// AppendCopy: fills a partition of an incomplete copy. It needs Alter on the cluster, because the
// batches bypass the validation and the quotas of Produce.

import { safeInteger } from "@odradek/base";
import { CLUSTER, type Endpoint, endpoint } from "@odradek/network";
import { retain } from "@odradek/network/incoming/spare_buffers";
import { AppendCopy } from "@odradek/protocol/messages/odradek/copies";
import { Refusal } from "@odradek/protocol/refusal";
import { onlyOutcome } from "../calls/refused.ts";
import { countOwner } from "./belonging.ts";
import type { Services } from "./services.ts";

export function appendCopyEndpoint(
  services: Pick<Services, "hooks" | "partitions" | "ownerOf">,
): Endpoint {
  const { hooks, partitions } = services;
  return endpoint(AppendCopy, {
    readsInPlace: true,
    async handle({ topicId, partition, offset, records, logStartOffset }, context) {
      if (!hooks.authorize(context, "Alter", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      const offsets = { offset: safeInteger(offset), logStartOffset: safeInteger(logStartOffset) };
      const { bytes, release } = retain(records ?? new Uint8Array(0));
      const call = { topicId, partition, ...offsets, records: bytes };
      countOwner(services, context, [{ call }]);
      const result = onlyOutcome(await partitions.appendCopy([call]).finally(release));
      return {
        endOffset: BigInt(result.endOffset),
        leaderEpoch: result.leaderEpoch,
        aborted: result.aborted.map(({ producerId, firstOffset }) => ({
          producerId: BigInt(producerId),
          firstOffset: BigInt(firstOffset),
        })),
      };
    },
    refuse: (_, { code, message }) => ({ errorCode: code, errorMessage: message, aborted: [] }),
  });
}
