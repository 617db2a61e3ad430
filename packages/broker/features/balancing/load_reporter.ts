// A broker's part in continuous balancing, on its first reactor: reports its load to the active
// controller, and relieves a nearly full log directory by moving replicas to its other ones.

import { type Clock, Fault, type NodeId, reason, type Timer } from "@odradek/base";
import { type ClusterImage, topicNamed } from "@odradek/metadata";
import { balancingSettings, reportedDirectories } from "@odradek/metadata/balancing/continuous";
import { planBalance } from "@odradek/metadata/balancing/plan";
import type { BalanceDirectory, DirectoryMove } from "@odradek/metadata/balancing/types";
import { directorySpaces } from "@odradek/metadata/balancing/volumes";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import type { DescribeLogDirsResponse } from "@odradek/protocol/messages/describe_log_dirs";
import { BrokerLoad } from "@odradek/protocol/messages/odradek/broker_load";
import { Refusal } from "@odradek/protocol/refusal";
import type { ControllerLink } from "../../cluster/controller_link.ts";
import type { LogDirs } from "../../directories/log_directories.ts";
import type { PartitionService } from "../../partitions/service.ts";
import type { ReplicaFeature } from "../../replica/feature.ts";

export interface LoadReporterOptions {
  readonly nodeId: NodeId;
  readonly image: () => ClusterImage;
  readonly partitions: PartitionService;
  readonly logDirs: LogDirs;
  /** Lists all replicas of this broker by log directory. */
  readonly describe: () => Promise<DescribeLogDirsResponse["results"]>;
  readonly config: () => ResolvedConfig;
  readonly brokerEpoch: () => number;
  readonly controller: Pick<ControllerLink, "askApart">;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "debug">;
}

const VERSION = 0;
const DIRECTORY_MOVES_MAX = 4;

export class LoadReporter implements ReplicaFeature {
  readonly #options: LoadReporterOptions;
  #timer: Timer | undefined;
  #intervalMs: number | undefined;
  #isReporting = false;
  #isStopped = false;

  constructor(options: LoadReporterOptions) {
    this.#options = options;
  }

  /** Called when the configuration may have changed. There is no timer while balancing is off. */
  metadataChanged(): void {
    const { isEnabled, reportMs } = balancingSettings(this.#options.config());
    const intervalMs = isEnabled && !this.#isStopped ? reportMs : undefined;
    if (intervalMs === this.#intervalMs) return;
    this.#intervalMs = intervalMs;
    this.#schedule();
  }

  close(): void {
    this.#isStopped = true;
    this.metadataChanged();
  }

  #schedule(): void {
    this.#timer?.cancel();
    if (this.#intervalMs === undefined) return;
    this.#timer = this.#options.clock.schedule(this.#intervalMs, () => {
      this.#schedule();
      if (!this.#isReporting) void this.#attempt();
    });
  }

  async #attempt(): Promise<void> {
    this.#isReporting = true;
    try {
      await this.#report();
    } catch (error) {
      if (!(error instanceof Fault || error instanceof Refusal)) throw error;
      this.#options.logger.debug(`Cannot report the load of this broker: ${reason(error)}`);
    } finally {
      this.#isReporting = false;
    }
  }

  async #report(): Promise<void> {
    const { nodeId: brokerId, brokerEpoch, controller, config } = this.#options;
    const described = await this.#options.describe();
    const directories = described
      .filter((one) => one.totalBytes !== undefined)
      .map((one) => ({
        path: one.logDir,
        isCordoned: one.isCordoned === true,
        totalBytes: one.totalBytes ?? 0n,
        usableBytes: one.usableBytes ?? 0n,
        topics: one.topics,
      }));
    const request = { brokerId, brokerEpoch: BigInt(brokerEpoch()), directories };
    // A large report must not delay the other requests to the controller.
    const { mayMove } = await controller.askApart(BrokerLoad, VERSION, request);
    if (!mayMove || this.#isStopped) return;
    const { maxDiskUsage } = balancingSettings(config());
    for (const move of reliefOf(reportedDirectories(directories), maxDiskUsage)) {
      await this.#start(move);
    }
  }

  async #start({ topic, partition, from, to }: DirectoryMove): Promise<void> {
    const { image, logDirs, partitions, config, logger } = this.#options;
    const topicId = topicNamed(image(), topic)?.id;
    const directoryId = logDirs.all.find(({ path }) => path === to)?.id;
    if (topicId === undefined || directoryId === undefined) return;
    logger.info(`Log directory "${from}" is nearly full: moving ${topic}-${partition} to "${to}"`);
    const { bytesPerSecond } = balancingSettings(config());
    const call = { topicId, topic, partition, directoryId, isCordoned: false, bytesPerSecond };
    await partitions.moveToDirectory([call]);
  }
}

/** The next moves out of directories above the limit. There are none while one is in flight. */
function reliefOf(directories: readonly BalanceDirectory[], maxDiskUsage: number): DirectoryMove[] {
  const spaces = directorySpaces(directories);
  const full = directories.filter((_, i) => {
    const space = spaces[i];
    return space !== undefined && space.usedBytes > maxDiskUsage * space.totalBytes;
  });
  const replicas = directories.flatMap((one) => one.replicas);
  if (full.length === 0 || replicas.some(({ isFuture }) => isFuture)) return [];
  const placed = { replicas: [0], isr: [0], isReassigning: false, bytesPerSecond: 0 };
  const { directoryMoves } = planBalance(
    {
      brokers: [{ id: 0, rack: null, state: "open", directories }],
      partitions: replicas.map((replica) => ({ ...replica, ...placed })),
    },
    { goals: ["disks"], maxDiskUsage },
  );
  return directoryMoves
    .filter(({ from }) => full.some(({ path }) => path === from))
    .slice(0, DIRECTORY_MOVES_MAX);
}
