// A reactor's work on the object store that needs its listeners: backups, and the sweeps of deleted
// topics. Their modules are loaded only if they are enabled.

import type { BackupContext } from "../features/backup/context.ts";
import { loadBackup, optionalBackup } from "../features/backup/load.ts";
import type { ReactorBackup } from "../features/backup/reactor_backup.ts";
import type { ControllerLink } from "../cluster/controller_link.ts";
import type { ShareStateServices } from "../features/share/services.ts";
import { loadTiering } from "../features/tiering/load.ts";
import type { DataPlane } from "./data_plane.ts";
import type { ReactorOptions } from "./reactor_options.ts";

export interface StoreTasksOptions
  extends Pick<BackupContext, "config" | "metadata" | "links" | "coordinators"> {
  readonly reactor: ReactorOptions;
  readonly controller: ControllerLink;
  readonly share: ShareStateServices;
  readonly data: DataPlane;
}

export class StoreTasks {
  readonly backupService = optionalBackup(() => this.#backup?.service);
  readonly #options: StoreTasksOptions;
  #backup: ReactorBackup | undefined;
  #isStarted = false;

  constructor(options: StoreTasksOptions) {
    this.#options = options;
  }

  /** The first image must be applied, since that makes the store of a copied node read-only. */
  async start(): Promise<void> {
    const { reactor, share, data, ...parts } = this.#options;
    const { index, broker, ports, shared, diagnostics } = reactor;
    if (ports.tiered === undefined) return;
    const { PrefixSweeper } = await loadTiering();
    const Backup = parts.config().value("odradek.backup.enable") && (await loadBackup());
    // A reactor tries again if it could not listen.
    if (this.#isStarted || data.features.isClosed) return;
    this.#isStarted = true;
    const context: BackupContext & typeof parts = {
      ...parts,
      nodeId: broker.node.nodeId,
      clusterId: broker.clusterId,
      brokerEpoch: shared.brokerEpoch,
      partition: ({ topicId, partition }) => data.partitions.get(topicId, partition),
      partitions: () => data.partitions.all(),
      damaged: (partition) => data.suspect(partition),
      shareState: share.state,
      storage: ports.tiered,
      clock: ports.clock,
      random: ports.random,
      logger: diagnostics.logger,
    };
    if (index === 0) {
      data.features.attach("sweeps", new PrefixSweeper({ ...context, storage: ports.tiered }));
    }
    if (!Backup) return;
    this.#backup = new Backup(context, index === 0);
    data.features.attach("backup", this.#backup);
  }
}
