// The backup APIs. No response to a client contains records, offsets of groups or secrets.

import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import {
  AlterBackups,
  BackUpPartitions,
  DescribeBackups,
  VerifyBackup,
} from "@odradek/protocol/messages/odradek/backup";
import { Refusal } from "@odradek/protocol/refusal";
import { accepted } from "../calls/refused.ts";
import { settingsProof } from "../cluster/backup_settings.ts";
import type { Services } from "./services.ts";

/** Each partition of a request holds files open. */
const PARTITIONS_MAX = 64;

export function backupEndpoints(
  services: Pick<Services, "hooks" | "backup" | "config">,
): Endpoint[] {
  const { hooks, backup } = services;
  const authorized = (
    context: RequestContext,
    operation: Parameters<typeof hooks.authorize>[1],
  ) => {
    if (hooks.authorize(context, operation, CLUSTER)) return backup;
    throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
  };
  const failure = ({ code, message }: Refusal) => ({ errorCode: code, errorMessage: message });
  return [
    endpoint(DescribeBackups, {
      handle: async (_, context) =>
        accepted(await authorized(context, "DescribeConfigs").describe({ thread: 0 })),
      refuse: (_, refusal) => ({ ...failure(refusal), points: [], running: null, exceptions: [] }),
    }),
    endpoint(AlterBackups, {
      handle: async (request, context) =>
        accepted(await authorized(context, "Alter").alter({ ...request, thread: 0 })),
      refuse: (_, refusal) => failure(refusal),
    }),
    // It changes nothing, but downloads cost money.
    endpoint(VerifyBackup, {
      handle: async (request, context) =>
        accepted(await authorized(context, "Alter").verify({ ...request, thread: 0 })),
      refuse: (_, refusal) => ({ ...failure(refusal), problems: [], next: null }),
    }),
    endpoint(BackUpPartitions, {
      async handle({ partitions, ...run }, context) {
        const service = authorized(context, "ClusterAction");
        if (partitions.length > PARTITIONS_MAX || run.pointId < 1) {
          const expected = `a positive point id and at most ${PARTITIONS_MAX} partitions`;
          throw new Refusal("INVALID_REQUEST", `Expected ${expected}`);
        }
        const results = await service.poll(partitions, run);
        const metadataOffset = Math.max(...(await service.announce(run.pointId)));
        const settings = settingsProof(services.config, run.runId);
        return { metadataOffset, ...settings, partitions: results.map(accepted) };
      },
      refuse: (_, refusal) => ({ ...failure(refusal), partitions: [] }),
    }),
  ];
}
