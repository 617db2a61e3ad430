// Describes the log on disk to the raft core, at its start.

import { type Epoch, offset } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import { LogView } from "@odradek/raft";

export function viewOf(log: PartitionLog): LogView {
  return new LogView({
    startOffset: offset(log.logStartOffset),
    endOffset: offset(log.endOffset),
    epochs: log.epochs.entries.map(({ epoch, startOffset }) => ({
      epoch: epoch as Epoch,
      startOffset: offset(startOffset),
    })),
  });
}
