// The profiles of the cluster simulation: `--cluster` alone, with `--tiered` and with `--backup`.

import type { Random } from "@odradek/base";
import { BACKUP_EVENTS, type Covered, FAULTS, TIERING_EVENTS } from "./coverage.ts";
import type { ClusterFaults } from "./faults.ts";
import type { Node } from "./outages/outage.ts";
import type { Outages } from "./outages/outages.ts";
import { TERMS } from "./terms.ts";

export interface ClusterExtent {
  /** The simulated time with faults. */
  readonly faultsMs: number;
  /** A seed that stays below these counts fails. */
  readonly least: {
    readonly faults: number;
    readonly acknowledged: number;
    readonly leaderChanges: number;
    /** Uploads, remote reads and rebuilds, each; only in a seed with tiered storage. */
    readonly tiering?: number;
  };
}

export interface FocusContext {
  readonly machines: readonly Node[];
  readonly faults: ClusterFaults;
  readonly outages: Outages;
  readonly random: Random;
}

type ClientKind = "producer" | "consumer" | "near" | "member" | "mover" | "worker";

export interface Profile {
  readonly extent: ClusterExtent;
  readonly clients: Readonly<Record<ClientKind, number>>;
  readonly topics: number;
  /** Whether the administrator and the compacted topic take part. */
  readonly hasCompaction: boolean;
  /** Those of the clients' topics that are tiered. Without any, the nodes have no store. */
  readonly tieredTopics: (seed: number) => readonly string[];
  /** The weight of takeovers, and of unclean elections. Other network faults add up to 24. */
  readonly takeoverWeight: number;
  /** Whether the other faults wait for a first takeover, which they would often disrupt. */
  readonly opensWithTakeover?: boolean;
  /** The weight of wiped volumes among the isolated outages. The others add up to 20. */
  readonly wipeWeight: number;
  readonly hasBackups?: boolean;
  /** Whether the nodes flush. Default: by chance. */
  readonly isSynced?: boolean;
  /** A fault that is repeated in place of the usual mix. */
  readonly focus?: (context: FocusContext) => Promise<unknown>;
  /** The longest time between two checks of the group's offsets. */
  readonly auditPauseMsMax?: number;
  /** The counts to report. Default: all. */
  readonly covered?: readonly Covered[];
}

export const GENERAL: Profile = {
  extent: {
    faultsMs: 600_000,
    least: { faults: 40, acknowledged: 2000, leaderChanges: 5, tiering: 1 },
  },
  clients: { producer: 3, consumer: 1, near: 2, member: 3, mover: 2, worker: 2 },
  topics: 4,
  hasCompaction: true,
  tieredTopics: (seed) => (seed % 3 === 1 || TERMS.mayShow !== undefined ? [] : ["topic-2"]),
  takeoverWeight: 2,
  wipeWeight: 2,
};

export const TIERED: Profile = {
  extent: {
    faultsMs: 125_000,
    least: { faults: 8, acknowledged: 200, leaderChanges: 2, tiering: 1 },
  },
  clients: { producer: 2, consumer: 0, near: 0, member: 1, mover: 2, worker: 1 },
  topics: 2,
  hasCompaction: false,
  tieredTopics: () => ["topic-1", "topic-2"],
  takeoverWeight: 8,
  opensWithTakeover: true,
  wipeWeight: 16,
  covered: [
    ...FAULTS,
    "failing disks",
    "full disks",
    "wiped volumes",
    "volumes restored from stale copies",
    "leader changes",
    "leaders moved between reactors",
    "followers moved between reactors",
    "transactions committed",
    "transactions aborted",
    ...TIERING_EVENTS,
  ],
};

export const BACKUP: Profile = {
  ...TIERED,
  extent: { faultsMs: 150_000, least: { faults: 8, acknowledged: 200, leaderChanges: 2 } },
  tieredTopics: () => ["topic-2"],
  takeoverWeight: 2,
  opensWithTakeover: false,
  wipeWeight: 4,
  hasBackups: true,
  covered: [...FAULTS, "wiped volumes", "store outages", "late PUTs", ...BACKUP_EVENTS],
};
