// Prunes the log of a share coordinator.

import { Refusal } from "@odradek/protocol/refusal";
import type { Driver } from "../../../coordinators/driver.ts";
import { deleteRecordsBefore } from "../../../replica/writing/removal.ts";
import type { ShareTypes } from "./types.ts";

export const shareDriver: Driver<ShareTypes> = {
  async carryOut({ offset }, { signal }, partition) {
    if (offset <= partition.log.logStartOffset) return { type: "schedulePruning" };
    // Otherwise a power loss could take the new snapshots after the old ones are deleted.
    await partition.log.flush();
    signal.throwIfAborted();
    try {
      deleteRecordsBefore(partition, offset);
    } catch (error) {
      // The leadership is moving. The next round, here or on the new leader, prunes instead.
      if (!(error instanceof Refusal)) throw error;
    }
    return { type: "schedulePruning" };
  },
};
