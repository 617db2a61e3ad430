// The partitions of one reactor on a simulated disk, with their journals and checkpoint files. The
// power can fail at any file operation.

import { seededRandom } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { CheckpointFiles } from "@odradek/broker/directories/checkpoint_files";
import type { LogDirectory } from "@odradek/broker/directories/log_directories";
import { checkpointLines } from "@odradek/broker/partitions/checkpoint_lines";
import { logDirectory } from "@odradek/broker/testing/directories";
import { clusterImage, type ImageDraft, testUuid } from "@odradek/broker/testing/images";
import { ownedPartitions, type ServiceBench } from "@odradek/broker/testing/owned";
import { readCheckpoints, recoverMoves, replicaNames } from "@odradek/log";
import { removeJournals, replayJournals } from "@odradek/log/journal/replay";
import { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import { watchedFiles } from "../world/watched_files.ts";

const LOG_DIRECTORIES = ["/a", "/b"];
/** Operations after which the disk is as it was before. */
const READS = new Set(["list", "readWhole", "space"]);

export interface RunningBroker extends ServiceBench {
  readonly checkpoints: CheckpointFiles;
}

export class PowerRig {
  readonly clock = new SimulatedClock();
  readonly disk: SimulatedDisk;
  /** The metadata that the next start gets. */
  image: ImageDraft = {};
  #starts = 0;
  /** The number of file operations until the power fails. */
  #operationsLeft = Number.POSITIVE_INFINITY;
  #outage = Promise.withResolvers<"power loss">();

  constructor(seed: number) {
    this.disk = new SimulatedDisk({ clock: this.clock, random: seededRandom(seed) });
    this.disk.isWriteSlow = (length) => length > 100_000;
  }

  /** Changes with each power loss, after which the old process must not count any more. */
  get life(): object {
    return this.#outage;
  }

  async format(): Promise<void> {
    const files = this.disk.mount();
    for (const path of LOG_DIRECTORIES) await this.clock.runFor(files.makeDirectory(path));
    await this.clock.runFor(files.syncDirectory("/"));
  }

  /** Runs `work`, and cuts the power at its nth file operation, if it has as many. */
  async run<T>(work: () => Promise<T>, nth = Number.POSITIVE_INFINITY): Promise<T | "power loss"> {
    this.#operationsLeft = nth;
    try {
      return await this.clock.runFor(Promise.race([this.#outage.promise, work()]), 600_000);
    } finally {
      this.#operationsLeft = Number.POSITIVE_INFINITY;
    }
  }

  losePower(): void {
    this.disk.losePower();
    this.#outage.resolve("power loss");
    this.#outage = Promise.withResolvers();
  }

  /** Does with the log directories what a node does, and opens the replicas. */
  async start(): Promise<RunningBroker> {
    const { clock, disk, life } = this;
    const random = seededRandom(++this.#starts);
    const files = watchedFiles(disk.mount(), (operation) => {
      if (life !== this.life || READS.has(operation)) return;
      if (--this.#operationsLeft === 0) this.losePower();
    });
    for (const path of LOG_DIRECTORIES) {
      const replay = await replayJournals(files, path);
      if (replay.incomplete.length > 0) throw new Error(`A power loss has damaged ${path}`);
      await removeJournals(files, path);
    }
    const warn = (): undefined => undefined;
    await recoverMoves({ files, random, logDirectories: LOG_DIRECTORIES, isPartial: false, warn });
    const directories: LogDirectory[] = [];
    for (const [i, path] of LOG_DIRECTORIES.entries()) {
      const replicas = [...replicaNames(await files.list(path))];
      const checkpoints = await readCheckpoints(files, path);
      directories.push(logDirectory(path, { id: testUuid(900 + i), checkpoints, replicas }));
    }
    const lines = ({ id }: LogDirectory) =>
      checkpointLines(owned.partitions.checkpointedIn(id), clock);
    const checkpoints = new CheckpointFiles({
      directories,
      files,
      gather: async () => [await Promise.all(directories.map(lines))],
      marks: () => Promise.resolve([]),
    });
    const context = { files, clock, jobs: inlineJobs(files, clock) };
    const owned: ServiceBench = ownedPartitions({
      world: { clock, disk, context, settle: (promise) => Promise.resolve(promise) },
      directories,
      random,
      fsync: { kind: "always" },
      forget: async (entry) => (entry.isClaimOnly ? undefined : await checkpoints.forget(entry)),
    });
    await owned.partitions.apply(clusterImage(this.image));
    return { ...owned, checkpoints };
  }
}
