// What has happened to a simulated cluster, counted by name: a checker that has seen nothing happen
// has shown nothing.

import { ADMINISTRATION_EVENTS } from "../administration/administrator.ts";
import { Counts } from "../run/counts.ts";

/** What goes wrong. */
export const FAULTS = [
  "kills",
  "power losses",
  "stops",
  "pauses",
  "severed ways",
  "nodes cut off",
  "connections cut",
  "slow disks",
  "clock jumps",
] as const;

export const TIERING_EVENTS = [
  "store outages",
  "slow stores",
  "unreliable stores",
  "late PUTs",
  "storage restarts",
  "contested takeovers",
  "unclean elections",
  "segments uploaded",
  "remote reads",
  "replicas rebuilt",
  "kills during a rebuild",
  "remote segments deleted",
  "share deliveries",
  "tiered records deleted",
  "tiering turned off",
  "uploads paused",
  "tiered topics deleted",
  "tiered replicas moved",
] as const;

export const BACKUP_EVENTS = [
  "backups under faults",
  "backups deleted",
  "backup objects swept",
  "topics restored",
  "clusters restored",
  "restores resumed",
  "transactions cut",
] as const;

export const COVERED = [
  ...FAULTS,
  "flapping connections",
  "stale DNS records",
  "slow readers",
  "responses delayed by slow readers",
  "early ends of sockets",
  "page caches emptied",
  "failing disks",
  "full disks",
  "hung disks",
  "stalled threads",
  "wiped volumes",
  "volumes restored from stale copies",
  "partitions on two disks",
  "flipped bits",
  "operations that hung",
  "operations failed by I/O errors",
  "writes without space",
  "clusters with several log directories",
  "restarts with an offline directory",
  "compactions of internal topics",
  "compactions of a user topic",
  "probes accepted at once",
  "probes accepted after retries",
  "connections moved",
  "leaders moved between reactors",
  "followers moved between reactors",
  "open transactions moved between reactors",
  "unsynced logs moved between reactors",
  "losses while joining",
  "cuts while joining",
  "crashes after a roll",
  "snapshots fetched",
  "quorum leaders",
  "leader changes",
  "preferred elections",
  "ISR shrinks",
  "ISR expands",
  "logs cut back",
  "sends of unknown fate",
  "follower reads",
  "rebalances",
  "members lost",
  "commits",
  "transactions committed",
  "transactions aborted",
  "transactions of unknown end",
  "producers fenced",
  "outputs",
  ...ADMINISTRATION_EVENTS,
  ...TIERING_EVENTS,
] as const;

export type Covered = typeof COVERED[number] | typeof BACKUP_EVENTS[number];

export class Coverage extends Counts<Covered> {
  constructor() {
    super(COVERED);
  }
}
