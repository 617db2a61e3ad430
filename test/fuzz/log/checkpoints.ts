// The checkpoint files of the fuzzed log, for one run of its process.

import { CheckpointFiles } from "@odradek/broker/directories/checkpoint_files";
import { checkpointLines } from "@odradek/broker/partitions/checkpoint_lines";
import { checkpointLowering } from "@odradek/broker/partitions/opening/replica_log";
import { logDirectory } from "@odradek/broker/testing/directories";
import {
  type Checkpoints,
  offsetsKey,
  type OpenRequest,
  type PartitionLog,
  readCheckpoints,
} from "@odradek/log";
import type { SimulatedLog } from "@odradek/log/testing/simulated_log";

const PATH = "/data";
const PARTITION = { topic: "t", partition: 0, highWatermark: 0 };
const KEY = offsetsKey(PARTITION.topic, PARTITION.partition);

export class FuzzedCheckpoints {
  /** What the broker passes to `openLog`. */
  readonly atStart: Omit<OpenRequest, "directory" | "config" | "wasClean">;
  readonly #world: SimulatedLog;
  readonly #files: CheckpointFiles;
  #logs: readonly PartitionLog[] = [];

  static async read(world: SimulatedLog): Promise<FuzzedCheckpoints> {
    return new FuzzedCheckpoints(world, await world.settle(readCheckpoints(world.files, PATH)));
  }

  constructor(world: SimulatedLog, checkpoints: Checkpoints) {
    const directory = logDirectory(PATH, { checkpoints });
    this.#world = world;
    this.#files = new CheckpointFiles({
      directories: [directory],
      files: world.files,
      gather: async () => {
        const partitions = this.#logs.map((log) => ({ ...PARTITION, log }));
        return [[await checkpointLines(partitions, world.clock)]];
      },
      marks: () => Promise.resolve([]),
    });
    this.atStart = {
      recoveryPoint: checkpoints.recoveryPoints.get(KEY) ?? 0,
      logStartOffset: checkpoints.logStarts.get(KEY) ?? 0,
      compactedTo: checkpoints.compactedTo.get(KEY),
      lowerCheckpoints: checkpointLowering((entry) => this.#files.forget(entry), directory.id, KEY),
    };
  }

  /** Reports the log's offsets in the checkpoints that the log itself requests. */
  track(log: PartitionLog): void {
    this.#logs = [log];
  }

  /** A periodic checkpoint, or the one of a clean shutdown. */
  write(log: PartitionLog): Promise<void> {
    return this.#world.settle(this.refresh(log));
  }

  /** As `write`, for a task of the log: it does not advance the clock itself. */
  refresh(log: PartitionLog): Promise<void> {
    this.track(log);
    return this.#files.write();
  }
}
