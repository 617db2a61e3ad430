// The requests about `_schemas` that brokers send to each other on behalf of their schema
// registries: see `features/schemas/routed_log.ts`.

import { type PartitionRef, type Uuid, ZERO_UUID } from "@odradek/base";
import { topicNamed } from "@odradek/metadata";
import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import {
  AppendSchemas,
  CheckSchemasEpoch,
  FetchSchemas,
  SCHEMAS_TOPIC,
} from "@odradek/protocol/messages/odradek/schema_log";
import { buildBatch } from "@odradek/protocol/records/builder";
import { Refusal } from "@odradek/protocol/refusal";
import { onlyOutcome } from "../calls/refused.ts";
import type { LeadershipServices } from "../cluster/controller_session.ts";
import { confirmLeadership } from "../features/schemas/leadership.ts";
import { APPEND_TIMEOUT_MS, failedAppend, failedFetch } from "../features/schemas/routed_log.ts";
import type { Services } from "./services.ts";

type SchemaLogServices = LeadershipServices & Pick<Services, "partitions" | "hooks">;

const FETCH_BYTES_MAX = 1024 * 1024;

export function schemaLogEndpoints(services: SchemaLogServices): Endpoint[] {
  const { partitions, clock } = services;
  return [
    endpoint(FetchSchemas, {
      async handle({ topicId, offset, lastEpoch }, context) {
        const partition = findPartition(services, context, offset < 0n ? undefined : topicId);
        await confirmLeadership(services, partition.topicId);
        const call = { ...partition, offset: Number(offset), lastEpoch, bytesMax: FETCH_BYTES_MAX };
        const { batches, highWatermark } = onlyOutcome(await partitions.readCommitted([call]));
        return { topicId: partition.topicId, highWatermark: BigInt(highWatermark), batches };
      },
      refuse: (_, refusal) => failedFetch(refusal),
    }),
    endpoint(AppendSchemas, {
      async handle({ topicId, offset, records }, context) {
        const partition = findPartition(services, context, topicId);
        if (records.length === 0) throw new Refusal("INVALID_REQUEST", "There are no records");
        const batch = buildBatch(records, { timestamp: clock.now() });
        const call = { ...partition, offset: Number(offset), batch };
        return onlyOutcome(await partitions.appendAt([call], { timeoutMs: APPEND_TIMEOUT_MS }));
      },
      refuse: (_, refusal) => failedAppend(refusal),
    }),
    endpoint(CheckSchemasEpoch, {
      async handle({ topicId, leaderEpoch }, context) {
        const call = {
          ...findPartition(services, context, topicId),
          leaderEpoch,
          epoch: leaderEpoch,
        };
        const [outcome = {}] = await partitions.epochEnds([call]);
        if ("refused" in outcome && outcome.refused === "FENCED_LEADER_EPOCH") {
          throw new Refusal("FENCED_LEADER_EPOCH");
        }
        return {};
      },
      refuse: (_, { code, message }) => ({ errorCode: code, errorMessage: message }),
    }),
  ];
}

/** `knownId`: the topic that the sender has read from; undefined if it has read nothing. */
function findPartition(
  { image, hooks }: SchemaLogServices,
  context: RequestContext,
  knownId: Uuid | undefined,
): PartitionRef {
  if (!hooks.authorize(context, "ClusterAction", CLUSTER)) {
    throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
  }
  const topicId = topicNamed(image(), SCHEMAS_TOPIC)?.id ?? ZERO_UUID;
  if (topicId === ZERO_UUID) throw new Refusal("UNKNOWN_TOPIC_OR_PARTITION");
  if (knownId === undefined || knownId === topicId) return { topicId, partition: 0 };
  throw new Refusal("OFFSET_OUT_OF_RANGE", `${SCHEMAS_TOPIC} was deleted and created again`);
}
