// Calls the share coordinators of this broker, on any of its reactors, without encoding a request.

import { Fault, type PartitionRef } from "@odradek/base";
import type { CoordinatorService } from "../../../coordinators/service.ts";
import { type CallOutcome, isRefused } from "../../../calls/refused.ts";
import type { ShareOperation } from "../coordinator/types.ts";
import type { ShareStateCounts } from "../counts.ts";

export class LocalShareCoordinators {
  readonly #service: () => CoordinatorService;
  readonly #counts: ShareStateCounts;

  constructor(service: () => CoordinatorService, counts: ShareStateCounts) {
    this.#service = service;
    this.#counts = counts;
  }

  /** `partition`: the partition of `__share_group_state` that the operation's key belongs to. */
  async send(partition: PartitionRef, operation: ShareOperation): Promise<CallOutcome<object>> {
    try {
      const outcome = await this.#service().ask(partition, operation);
      if (operation.type === "write" && !isRefused(outcome)) this.#counts.shareStateWrites++;
      return outcome;
    } catch (error) {
      // During a shutdown, the coordinator's reactor can stop while the call is in flight.
      if (!(error instanceof Fault && error.kind === "process")) throw error;
      return { refused: "NOT_COORDINATOR", detail: error.message };
    }
  }
}
