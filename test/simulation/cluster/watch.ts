// Looks at the nodes of a simulated cluster from outside, again and again: who leads, how far the
// high watermarks are, what lies on the disks.

import type { NodeId } from "@odradek/base";
import type { Replica } from "@odradek/broker/replica/replica";
import { ADMINISTERED } from "../administration/administrator.ts";
import { HighWatermark } from "../checkers/high_watermark.ts";
import { InSync } from "../checkers/in_sync.ts";
import { LastStable } from "../checkers/last_stable.ts";
import { OneLeader } from "../checkers/one_leader.ts";
import { checkJournal } from "../checkers/storage/journal.ts";
import { OneOwner } from "../checkers/storage/one_owner.ts";
import { allowLateClose } from "../checkers/storage/open_files.ts";
import { type Holding, type ReplicaOnDisk, Replicas } from "../checkers/replicas.ts";
import type { SimulatedNode } from "../node/composition.ts";
import type { DiskLog } from "../truth/disk_log.ts";
import { ReplicaLogs } from "../truth/replica_logs.ts";
import type { StoredBatch } from "../truth/stored.ts";
import type { Machine } from "../world/machine.ts";
import type { World } from "../world/world.ts";
import { COMPACTED, type LatestValues } from "../checkers/storage/compaction.ts";
import type { Coverage } from "./coverage.ts";
import {
  type FetchedSnapshot,
  fetchedSnapshot,
  FetchedSnapshots,
} from "./fetched_snapshots.ts";
import { type ControllerOf, MetadataWatch } from "./metadata_watch.ts";
import { idOf } from "./properties.ts";
import type { Placed, Witness } from "./surroundings.ts";
import { TERMS } from "./terms.ts";
import { UNCLEAN_TOPIC } from "./tiering/settings.ts";

/** Between two looks at who leads, at who is in sync, and at all that lies on the disks. */
const LOOK_MS = 200;
const IN_SYNC_MS = 500;
const DISKS_MS = 3000;
/** Disks that must have what is committed. */
const IN_SYNC_MIN = 2;

export interface ClusterWatchOptions {
  readonly world: World;
  readonly machines: readonly Machine<SimulatedNode>[];
  readonly coverage: Coverage;
  /** Every node syncs before it acknowledges. */
  readonly isSynced: boolean;
  readonly logDirs: readonly string[];
}

interface Watched {
  readonly machine: Machine<SimulatedNode>;
  readonly logs: ReplicaLogs;
  /** Logs that are being cut, as they were before. */
  readonly uncut: Map<string, readonly StoredBatch[]>;
  /** Replicas with a flipped bit, which their node may not have found yet. */
  readonly damaged: Set<string>;
  /** The checker of the current process. */
  owners: OneOwner;
  /** The replicas of the current process, also while it starts. */
  partitions?: SimulatedNode["partitions"] | undefined;
}

/** A replica at the last look: most are as they were. */
interface Seen {
  /** `topic-partition` */
  readonly name: string;
  isLeader: boolean;
  leaderEpoch: number;
  highWatermark: number;
}

export class ClusterWatch implements Witness {
  readonly #world: World;
  readonly #isSynced: boolean;
  readonly #nodes: readonly Watched[];
  readonly #leader: OneLeader;
  readonly #highWatermark: HighWatermark;
  readonly #lastStable: LastStable;
  readonly #tiered = new Set<string>();
  readonly #replicas: Replicas;
  readonly #inSync: InSync;
  readonly #snapshots: FetchedSnapshots;
  readonly #metadata: MetadataWatch;
  readonly #seen = new WeakMap<Replica, Seen>();
  #isOver = false;

  constructor({ world, machines, coverage, isSynced, logDirs }: ClusterWatchOptions) {
    this.#world = world;
    this.#isSynced = isSynced;
    this.#leader = new OneLeader(world);
    this.#highWatermark = new HighWatermark(world);
    this.#lastStable = new LastStable(world);
    this.#replicas = new Replicas(world);
    this.#inSync = new InSync(world);
    this.#snapshots = new FetchedSnapshots(world);
    const checkers = { leader: this.#leader, inSync: this.#inSync };
    this.#metadata = new MetadataWatch({ world, coverage, ...checkers });
    const now = (): number => world.clock.monotonic();
    const reread = (log: DiskLog): void => this.#replicas.forget(log);
    this.#nodes = machines.map((machine) => {
      const logs = new ReplicaLogs(machine, { now, reread, logDirs });
      const owners = new OneOwner(world, coverage);
      const node: Watched = { machine, logs, uncut: new Map(), damaged: new Set(), owners };
      machine.watchers.push({
        // What it has committed last counts, too.
        ending: () => {
          this.#lookAtReplicas(node);
          node.partitions = undefined;
          node.owners = new OneOwner(world, coverage);
        },
        operation: (operation, path) => {
          this.#lookAtSnapshot(node, fetchedSnapshot(operation, path));
          countCompaction(coverage, operation, path);
          const [, name] = LOG_FILE.exec(path) ?? [];
          if (name === undefined) return;
          if (operation === "truncate") coverage.count("logs cut back");
          if (TERMS.isUncleanAllowed || node.damaged.has(name)) return;
          this.#lookAtCut(node, name, operation);
        },
      });
      return node;
    });
  }

  #lookAtSnapshot({ machine }: Watched, snapshot: FetchedSnapshot | undefined): void {
    if (snapshot === undefined) return;
    const { name: node, disk } = machine;
    const others = this.#nodes.map((other) => other.machine.disk).filter((one) => one !== disk);
    this.#snapshots.fetched(snapshot, { node, disk, others });
  }

  #lookAtCut(node: Watched, name: string, operation: string): void {
    const { logs, machine: { name: machine } } = node;
    if (operation === "truncate") node.uncut.set(name, [...logs.log(name).batches]);
    const batches = node.uncut.get(name);
    if (operation !== "truncated" || batches === undefined) return;
    node.uncut.delete(name);
    checkJournal(this.#world, node.machine, { directory: logs.pathOf(name) ?? "" });
    const before = { node: machine, log: logs.reread(name), batches };
    const others = this.#onDisks((all) => all.log(name)).filter((one) => one.node !== machine);
    const committedEnd = this.#highWatermark.highest(name);
    this.#replicas.checkCut(name, { before, committedEnd }, others);
  }

  begin(): void {
    this.#repeat(LOOK_MS, () => this.#look());
    if (TERMS.isUncleanAllowed) return;
    this.#repeat(IN_SYNC_MS, () => this.#lookAtInSync());
    this.#repeat(DISKS_MS, () => this.#lookAtDisks());
  }

  end(): void {
    this.#isOver = true;
  }

  #repeat(ms: number, look: () => void): void {
    this.#world.clock.schedule(ms, () => {
      if (this.#isOver || this.#world.violation !== undefined) return;
      look();
      this.#repeat(ms, look);
    });
  }

  acknowledged({ topic, partition, offset }: Placed, value: string): void {
    if (TERMS.acks !== -1) return;
    const name = `${topic}-${partition}`;
    this.#lookIfNew(name, offset);
    this.#highWatermark.checkCommitted(name, offset, `${value} was acknowledged`);
    this.#checkHeld({
      name,
      offset,
      value,
      what: `${value} was acknowledged`,
      mustBeDurable: this.#isSynced,
    });
  }

  shown({ topic, partition, offset }: Placed, value: string): void {
    if (TERMS.isUncleanAllowed) return;
    const name = `${topic}-${partition}`;
    this.#lookIfNew(name, offset);
    this.#highWatermark.checkCommitted(name, offset, `A consumer was shown ${value}`);
  }

  starting(name: string, partitions: SimulatedNode["partitions"]): void {
    (this.#nodes.find(({ machine }) => machine.name === name) as Watched).partitions = partitions;
  }

  /** A replica is on no reactor while it moves, so its last high watermark is recorded now. */
  released(name: string, partition: Replica, wasLeader: boolean): void {
    const node = this.#nodes.find(({ machine }) => machine.name === name) as Watched;
    // A killed process still runs its pending microtasks.
    if (node.partitions === undefined) return;
    this.#lookAtReplica(node, this.#seenOf(partition).name, partition);
    node.owners.released(partition, wasLeader);
    allowLateClose(node.machine.disk, partition.log.directory);
  }

  /** Everything below is committed, as far as was seen. */
  committedEnd(topic: string, partition: number): number {
    return this.#highWatermark.highest(`${topic}-${partition}`);
  }

  /** When nothing changes any more: all replicas are the same, from beginning to end. */
  checkEqual(name: string): void {
    const replicas = this.#onDisks((logs) => logs.reread(name));
    const end = Math.max(...replicas.map(({ log }) => log.endOffset));
    for (const replica of replicas) this.#replicas.check(name, replica, end);
  }

  /** Call this after a machine's files were changed from outside. */
  reread(machine: Machine<SimulatedNode>): void {
    this.#nodes.find((node) => node.machine === machine)?.logs.rereadAll();
  }

  /**
   * Call this before damaging a replica. It is exempt from the checks until the returned function
   * finds that it has all of its committed records again.
   */
  damage(machine: Machine<SimulatedNode>, name: string): () => boolean {
    const { logs, damaged } = this.#nodes.find((node) => node.machine === machine) as Watched;
    damaged.add(name);
    return () => {
      const { problem, endOffset } = logs.reread(name);
      if (problem !== undefined || endOffset < this.#highWatermark.highest(name)) return false;
      damaged.delete(name);
      return true;
    };
  }

  /** Checks the compacted topic on all nodes. All its replicas must be in sync. */
  checkCompacted(latest: LatestValues): void {
    for (const { machine: { name: node, disk }, logs } of this.#nodes) {
      latest.check({ node, disk, path: logs.pathOf(`${COMPACTED}-0`) ?? "" });
    }
  }

  #checkHeld(record: Holding): void {
    const { name } = record;
    const roughly = this.#onDisks((logs) => logs.roughly(name));
    if (this.#replicas.holdersOf(record, roughly).length >= IN_SYNC_MIN) return;
    const replicas = this.#nodes.map(({ machine: { name: node }, logs }) => {
      const log = logs.reread(name);
      return { node, log, lostEndOffset: this.#isSynced ? 0 : logs.lostEndOffset(name) };
    });
    const isTiered = this.#tiered.has(name);
    this.#replicas.checkHeld({ ...record, isTiered }, replicas, IN_SYNC_MIN);
  }

  #onDisks(find: (logs: ReplicaLogs) => DiskLog): ReplicaOnDisk[] {
    return this.#nodes.map(({ machine, logs }) => ({ node: machine.name, log: find(logs) }));
  }

  #look(): void {
    for (const node of this.#nodes) {
      const { name, running } = node.machine;
      this.#lookAtReplicas(node);
      if (!TERMS.isUncleanAllowed) node.owners.check(name, [...(running?.partitions() ?? [])]);
    }
    this.#metadata.look(this.#controllers);
  }

  get #controllers(): ControllerOf[] {
    return this.#nodes.flatMap(({ machine: { name: node, running } }) =>
      running === undefined ? [] : [{ node, controller: running.controller }]
    );
  }

  /** What the high watermarks were a moment ago is enough, mostly. */
  #lookIfNew(name: string, offset: number): void {
    if (offset < this.#highWatermark.highest(name)) return;
    for (const node of this.#nodes) this.#lookAtReplicas(node);
  }

  #lookAtReplicas(node: Watched): void {
    for (const partition of node.partitions?.() ?? []) {
      const seen = this.#seenOf(partition);
      const { isLeader, leaderEpoch, highWatermark } = partition;
      const isSame = seen.highWatermark === highWatermark && seen.isLeader === isLeader &&
        seen.leaderEpoch === leaderEpoch;
      if (isSame) continue;
      Object.assign(seen, { isLeader, leaderEpoch, highWatermark });
      this.#lookAtReplica(node, seen.name, partition);
    }
  }

  #seenOf(partition: Replica): Seen {
    const known = this.#seen.get(partition);
    if (known !== undefined) return known;
    const { topic, topicId } = partition;
    // A topic that is recreated begins again with epoch 0 and offset 0.
    const suffix = mayBeRecreated(topic) ? ` (${topicId})` : "";
    const name = `${topic}-${partition.partition}${suffix}`;
    const seen = { name, isLeader: false, leaderEpoch: -1, highWatermark: -1 };
    this.#seen.set(partition, seen);
    return seen;
  }

  #lookAtReplica({ machine, logs, damaged }: Watched, name: string, partition: Replica): void {
    const node = machine.name;
    const { isLeader, leaderEpoch, highWatermark } = partition;
    if (isLeader) {
      this.#leader.leads(name, leaderEpoch, node);
      this.#lastStable.seen(partition, { name, node });
    }
    if (TERMS.isUncleanAllowed || partition.topic === UNCLEAN_TOPIC) return;
    const before = this.#highWatermark.highest(name);
    // A rebuild empties a follower's log first. `in_sync` fails if that follower was needed.
    const { tier, endOffset } = partition.log;
    if (tier !== undefined) this.#tiered.add(name);
    const isEmptied = endOffset === 0 || (highWatermark === 0 && partition.activity.isTruncating);
    if (tier !== undefined && !isLeader && isEmptied) this.#highWatermark.emptied(partition);
    this.#highWatermark.seen(partition, highWatermark, { name, node });
    if (highWatermark <= before || !isUsed(name)) return;
    const offset = highWatermark - 1;
    this.#checkHeld({ name, offset, what: `${node} has committed everything up to this` });
    // A damaged replica can be read only up to its flipped bit, however much of it is synced.
    if (!this.#isSynced || !isLeader || damaged.has(name)) return;
    if (logs.roughly(name).durableEndOffset > offset) return;
    this.#highWatermark.checkSynced({ name, node }, highWatermark, logs.reread(name));
  }

  #lookAtDisks(): void {
    for (const node of this.#nodes) {
      this.#lookAtReplicas(node);
      const { machine, logs } = node;
      for (const partition of machine.running?.partitions() ?? []) {
        const { name, highWatermark } = this.#seenOf(partition);
        if (!isUsed(name) || node.damaged.has(name)) continue;
        checkJournal(this.#world, machine, partition.log);
        this.#replicas.check(name, { node: machine.name, log: logs.log(name) }, highWatermark);
      }
    }
  }

  /** Of brokers that serve: those that do not are about to be told that they are not in sync. */
  #lookAtInSync(): void {
    const image = this.#metadata.settled(this.#controllers);
    for (const { name: topic, partitions } of image?.topics.values() ?? []) {
      for (const { partition, isr } of partitions) {
        const name = `${topic}-${partition}`;
        if (isUsed(name)) this.#lookAtInSyncOf(name, isr);
      }
    }
  }

  #lookAtInSyncOf(name: string, isr: readonly NodeId[]): void {
    const committedEnd = this.#highWatermark.highest(name);
    for (const { machine, logs, damaged } of this.#nodes) {
      if (damaged.has(name)) continue;
      const isMeant = machine.program !== undefined && isr.includes(idOf(machine.name) as NodeId);
      if (!isMeant || logs.roughly(name).endOffset >= committedEnd) continue;
      const replica = { node: machine.name, log: logs.reread(name) };
      this.#inSync.check(name, replica, committedEnd);
    }
  }
}

/** Each compacted group of segments is renamed from `.cleaned` once. */
function countCompaction(coverage: Coverage, operation: string, path: string): void {
  if (operation !== "rename" || !path.endsWith(".log.cleaned")) return;
  const isInternal = path.includes("/__");
  coverage.count(isInternal ? "compactions of internal topics" : "compactions of a user topic");
}

const LOG_FILE = /(topic-\d+-\d+)\/\d+\.log$/;

/** A creation that timed out can still arrive after its retry and the deletion of the topic. */
function mayBeRecreated(topic: string): boolean {
  return ADMINISTERED.includes(topic) || /^(tiered|restored)-\d+$/.test(topic);
}

/** By clients: not one of the brokers' own. */
function isUsed(name: string): boolean {
  return name.startsWith("topic-");
}
