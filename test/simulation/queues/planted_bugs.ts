// Bugs of share groups that the simulation of queues must detect.

import type { PlantedBug } from "../planted/planted_bug.ts";

const SHARE = "packages/broker/features/share/partitions";
const IN_FLIGHT = `${SHARE}/state/in_flight.ts`;

const PARTITION_BUGS: readonly PlantedBug[] = [
  {
    name: "confirmed_before_state_write",
    seed: 5,
    file: `${SHARE}/state_driver.ts`,
    text: "return result ? this.#write() : DONE;",
    instead: "if (result) void this.#write(); return DONE;",
    caughtBy: ["history"],
  },
  {
    name: "stored_holes_archived",
    seed: 4,
    file: IN_FLIGHT,
    text: "ranges.extendTo(firstOffset - 1);",
    instead: "records.skip([{ firstOffset: ranges.endOffset, lastOffset: firstOffset - 1 }]);",
    caughtBy: ["history"],
  },
  {
    name: "renewal_ignored",
    seed: 4,
    file: IN_FLIGHT,
    text: "(type === RENEW) range.dueMs = nowMs + config.lockDurationMs;",
    instead: "(type === RENEW) continue;",
    caughtBy: ["history"],
    says: "held twice",
  },
  {
    name: "close_releases_other_members",
    seed: 4,
    file: IN_FLIGHT,
    text: "if (range.owner !== memberId) continue;",
    instead: "",
    caughtBy: ["history"],
    says: "held twice",
  },
  {
    name: "reactor_move_ends_locks",
    seed: 4,
    file: IN_FLIGHT,
    text: "dueMs: nowMs + range.dueMs",
    instead: "dueMs: range.dueMs",
    caughtBy: ["history", "deliveries"],
  },
  {
    name: "archived_one_delivery_early",
    seed: 4,
    file: IN_FLIGHT,
    text: "range.deliveryCount < config.deliveryCountLimit",
    instead: "range.deliveryCount + 1 < config.deliveryCountLimit",
    caughtBy: ["history"],
  },
  {
    name: "reload_drops_dead_letters",
    seed: 7,
    file: IN_FLIGHT,
    text: "state === ARCHIVING) range.state = state;",
    instead: "state === ARCHIVING) range.state = ARCHIVED;",
    caughtBy: ["history", "liveness"],
  },
  {
    name: "release_frees_key",
    seed: 6,
    file: IN_FLIGHT,
    text: "if (state !== AVAILABLE) closed.push(range);",
    instead: "closed.push(range); if (state !== AVAILABLE) continue;",
    caughtBy: ["history"],
    says: "key order",
  },
  {
    name: "backoff_ignored",
    seed: 2,
    file: IN_FLIGHT,
    text: "exponentialBackoff(retries, config.backoffMs, config.backoffMaxMs)",
    instead: "0",
    caughtBy: ["deliveries"],
  },
  {
    name: "aborted_records_delivered",
    seed: 4,
    file: `${SHARE}/reader.ts`,
    text: "listsAborted: config.isReadCommitted",
    instead: "listsAborted: false",
    caughtBy: ["history"],
    says: "aborted read",
  },
];

const OTHER_BUGS: readonly PlantedBug[] = [
  {
    name: "session_stays_on_its_reactor",
    seed: 4,
    file: "packages/broker/features/share/share_sessions.ts",
    text: "await this.#options.all().surrender(member)",
    instead: "undefined",
    caughtBy: ["sessions"],
  },
  {
    name: "snapshot_omits_its_write",
    file: "packages/broker/features/share/coordinator/decide.ts",
    text: "...withUpdate(entry, update, entry.version),",
    instead: "...entry,",
    caughtBy: ["history", "liveness"],
  },
  {
    name: "needed_snapshots_pruned",
    seed: 10,
    file: "packages/broker/features/share/coordinator/fold.ts",
    text: "Math.min(offset, snapshotOffset)",
    instead: "Math.min(offset, snapshotOffset + 1)",
    caughtBy: ["history", "responses", "start_offsets"],
  },
  {
    name: "new_partition_starts_at_latest",
    seed: 4,
    file: "packages/broker/groups/share/state/progress.ts",
    text: "known === undefined ? UNDECIDED : 0",
    instead: "UNDECIDED",
    caughtBy: ["history"],
  },
  {
    name: "assigned_before_initialization",
    seed: 3,
    file: "packages/broker/groups/share/group.ts",
    text: "differenceOf(statePartitions.initialized, statePartitions.initializing)",
    instead: "new Map([...statePartitions.initialized, ...statePartitions.initializing])",
    caughtBy: ["responses"],
  },
  {
    name: "client_accepts_failed_record",
    seed: 4,
    file: "packages/client/queue/worker/handlers.ts",
    text: 'this.#finish(task, "release");',
    instead: 'this.#finish(task, "accept");',
    caughtBy: ["handlers"],
  },
];

export const QUEUE_BUGS: readonly PlantedBug[] = [...PARTITION_BUGS, ...OTHER_BUGS];
