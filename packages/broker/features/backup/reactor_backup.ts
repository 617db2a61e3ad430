// Backups on one reactor. Every reactor uploads the partitions that it owns. The first one also
// coordinates while its broker has that role, and otherwise reads the catalog for the metrics.

import { sleep } from "@odradek/base";
import { backupCoordinatorId } from "@odradek/metadata/backup/brokers";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { Refusal } from "@odradek/protocol/refusal";
import { attemptAsync } from "../../calls/refused.ts";
import type { ReplicaFeature } from "../../replica/feature.ts";
import {
  type BackupContext,
  configureStore,
  problemOf,
  refreshCatalog,
  STOPPED,
} from "./context.ts";
import { BackupCoordinator } from "./coordinator.ts";
import { PartitionJobs } from "./partition_jobs.ts";
import type { BackupService } from "./service.ts";

const TICK_MS_MIN = 500;

export class ReactorBackup implements ReplicaFeature {
  readonly service: BackupService = {
    describe: () => this.#asCoordinator((coordinator) => coordinator.describe()),
    alter: (request) => this.#asCoordinator((coordinator) => coordinator.alter(request)),
    verify: (request) => this.#asCoordinator((coordinator) => coordinator.verify(request)),
    announce: async (pointId) => {
      this.#jobs.announce(pointId);
      return [this.#context.metadata.newest.endOffset];
    },
    poll: (polls, run) => this.#jobs.poll(polls, run),
  };
  readonly #context: BackupContext;
  readonly #jobs: PartitionJobs;
  #isTicking: boolean;
  #coordinator: BackupCoordinator | undefined;
  #config: ResolvedConfig | undefined;
  /** Aborts to end the wait for the next tick. */
  #waking = new AbortController();

  constructor(context: BackupContext, isFirstReactor: boolean) {
    this.#context = context;
    this.#jobs = new PartitionJobs(context);
    this.#isTicking = isFirstReactor;
    this.metadataChanged();
    void this.#tickUntilStopped();
  }

  metadataChanged(): void {
    if (!this.#isTicking) return;
    const { metadata, nodeId, config } = this.#context;
    const isCoordinator = backupCoordinatorId(metadata.newest) === nodeId;
    const hasNewRole = isCoordinator !== (this.#coordinator !== undefined);
    if (hasNewRole) {
      this.#coordinator?.stop();
      this.#coordinator = isCoordinator ? new BackupCoordinator(this.#context) : undefined;
    }
    if (hasNewRole || config() !== this.#config) this.#waking.abort(STOPPED);
    this.#config = config();
  }

  close(): void {
    this.#isTicking = false;
    this.#waking.abort(STOPPED);
    this.#coordinator?.stop();
    this.#coordinator = undefined;
    this.#jobs.stop();
  }

  /** The storage thread logs and counts the failures that are ignored here. */
  async #tickUntilStopped(): Promise<void> {
    const context = this.#context;
    while (this.#isTicking) {
      const { signal } = (this.#waking = new AbortController());
      let waitMs = context.config().value("remote.log.manager.task.interval.ms");
      await configureStore(context).catch(problemOf);
      if (this.#coordinator) waitMs = Math.min(waitMs, await this.#coordinator.tick());
      else await refreshCatalog(context).catch(problemOf);
      await sleep(context.clock, Math.max(TICK_MS_MIN, waitMs), signal).catch(problemOf);
    }
  }

  #asCoordinator<Result extends object>(call: (coordinator: BackupCoordinator) => Promise<Result>) {
    return attemptAsync(() => {
      if (this.#coordinator !== undefined) return call(this.#coordinator);
      const { nodeId } = this.#context;
      throw new Refusal("NOT_COORDINATOR", `Broker ${nodeId} does not coordinate backups`);
    });
  }
}
