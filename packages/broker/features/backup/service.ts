// The calls of the backup endpoints on the reactors of their broker. This module has only types.

import type {
  AlterBackups,
  BackUpPartitions,
  DescribeBackups,
  VerifyBackup,
} from "@odradek/protocol/messages/odradek/backup";
import type { Request, Response, ResponseDraft } from "@odradek/protocol/schema/mod";
import type { CallOutcome } from "../../calls/refused.ts";

export type RunRef = Omit<Request<typeof BackUpPartitions>, "partitions">;
export type PartitionPoll = Request<typeof BackUpPartitions>["partitions"][number];
export type PollResult = Response<typeof BackUpPartitions>["partitions"][number];
export type CutPosition = NonNullable<PollResult["position"]>;
export type CoordinatorReading = NonNullable<PollResult["coordinator"]>;
export type TransactionalOffset = PollResult["transactionalOffsets"][number];

type OnCoordinator<Api> = (
  request: Request<Api> & { readonly thread: 0 },
) => Promise<CallOutcome<ResponseDraft<Api>>>;

export interface BackupService {
  readonly describe: OnCoordinator<typeof DescribeBackups>;
  readonly alter: OnCoordinator<typeof AlterBackups>;
  readonly verify: OnCoordinator<typeof VerifyBackup>;
  /** Announces a point to all reactors. Returns the end of the metadata that each has received. */
  announce(pointId: number): Promise<readonly number[]>;
  poll(polls: readonly PartitionPoll[], run: RunRef): Promise<readonly CallOutcome<PollResult>[]>;
}
