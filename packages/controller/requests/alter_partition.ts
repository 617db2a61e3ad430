// AlterPartition: leaders report which replicas are in sync. In a tagged field, brokers also report
// their logs of partitions without a leader.

import { CLUSTER, type Endpoint, endpoint, type Hooks } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { AlterPartition } from "@odradek/protocol/messages/alter_partition";
import { Refusal } from "@odradek/protocol/refusal";
import type { Controller } from "../controller.ts";
import { decideAlterPartition } from "../decide/alter_partition.ts";
import type { LogComparisons } from "../elections/log_comparisons.ts";

export function alterPartitionEndpoint(
  controller: Controller,
  comparisons: Pick<LogComparisons, "report">,
  hooks: Hooks,
): Endpoint {
  return endpoint(AlterPartition, {
    async handle(request, context) {
      if (!hooks.authorize(context, "ClusterAction", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      const replicaStarts = request.replicaLogs.length > 0 ? await comparisons.report(request) : [];
      const topics = await controller.decide((next, { config }) =>
        decideAlterPartition(next, request, config)
      );
      return { errorCode: errors.NONE.code, topics, replicaStarts };
    },
    refuse: (_, { code: errorCode }) => ({ errorCode, topics: [] }),
  });
}
