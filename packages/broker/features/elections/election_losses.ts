// Records the committed records that elections have cost, for the health rule `lost-records`. The
// new leader knows where the loss begins, and a follower that truncates also knows how much it had.

import { Fault, type Files } from "@odradek/base";
import { lossMarkName, type RecordLoss } from "@odradek/metadata/elections/loss_marks";
import type { Logger } from "@odradek/network";
import type { ReplicaFeature } from "../../replica/feature.ts";
import type { Replica } from "../../replica/replica.ts";
import { followsSource } from "../../replica/states.ts";

export interface ElectionLossesOptions {
  /** As `LogReports.lostUpTo`. */
  readonly lostUpTo: (replica: Replica) => number | undefined;
  readonly files: Files;
  readonly logger: Pick<Logger, "error">;
}

export class ElectionLosses implements ReplicaFeature {
  readonly #options: ElectionLossesOptions;
  /** The names of the marks to write, by the path of their log directory. */
  readonly #unwritten = new Map<string, Set<string>>();
  #writing: Promise<void> = Promise.resolve();

  constructor(options: ElectionLossesOptions) {
    this.#options = options;
  }

  roleChanged(replica: Replica): void {
    const { image, leadership } = replica;
    if (leadership === undefined || image?.isRecovering !== true) return;
    // A mirror copies the records again. The start has judged an only replica.
    if (followsSource(replica.origin) || image.replicas.length === 1) return;
    const toOffset = this.#options.lostUpTo(replica);
    this.#record(replica, { fromOffset: leadership.startOffset, toOffset });
  }

  /** As `FollowerWatch.truncated`. */
  truncated(replica: Replica, highWatermark: number): void {
    if (followsSource(replica.origin)) return;
    this.#record(replica, { fromOffset: replica.log.endOffset, toOffset: highWatermark });
  }

  stop(): Promise<void> {
    return this.#writing;
  }

  #record(
    { topicId, partition, directory: { path } }: Replica,
    offsets: Pick<RecordLoss, "fromOffset" | "toOffset">,
  ): void {
    if (!this.#unwritten.has(path)) this.#writing = this.#writing.then(() => this.#write(path));
    const name = lossMarkName({ topicId, partition, ...offsets });
    this.#unwritten.getOrInsert(path, new Set()).add(name);
  }

  /** One sync covers all marks that have waited for the directory. */
  async #write(path: string): Promise<void> {
    const { files, logger } = this.#options;
    const names = [...(this.#unwritten.get(path) ?? [])];
    this.#unwritten.delete(path);
    try {
      for (const name of names) {
        await files.writeWhole(`${path}/${name}`, new Uint8Array(0), { isSynced: false });
      }
      await files.syncDirectory(path);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      const what = `Cannot record lost records in "${path}", so health checks may not report them`;
      logger.error({ err: error, marks: names }, `${what}: ${error.message}`);
    }
  }
}
