// Which brokers take part in backups. Such a broker registers a feature with the fingerprint of its
// store, so that the coordinator sends no request to Kafka.

import type { NodeId } from "@odradek/base";
import type { BrokerImage, ClusterImage } from "../image.ts";
import { BACKUP_FEATURE, FOLDER_STORE } from "../tiering/registered_store.ts";

type Brokers = Pick<ClusterImage, "brokers">;

/** Infinity if there is none. */
export function backupCoordinatorId({ brokers }: Brokers): number {
  const live = [...brokers.values()].filter((one) => !one.isFenced && storeOf(one) !== undefined);
  return Math.min(...live.map(({ id }) => id));
}

/** Why a broker cannot upload for the coordinator; undefined if it can. */
export function backupProblemOf(
  { brokers }: Brokers,
  id: NodeId,
  coordinatorId: NodeId,
): string | undefined {
  const store = storeOf(brokers.get(id));
  if (store === undefined) {
    return `Broker ${id} takes no backups: run this release on it, with odradek.backup.enable=true`;
  }
  const isShared = store === storeOf(brokers.get(coordinatorId)) && store !== FOLDER_STORE;
  if (isShared || id === coordinatorId) return undefined;
  const remedy = "give all brokers the same S3 bucket and key prefix";
  return `Brokers ${coordinatorId} and ${id} do not share an object store: ${remedy}`;
}

function storeOf(broker: BrokerImage | undefined): number | undefined {
  return broker?.features.get(BACKUP_FEATURE)?.max;
}
