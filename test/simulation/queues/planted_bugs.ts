// Bugs of share groups that the simulation of queues must detect.

import type { PlantedBug } from "../planted/planted_bug.ts";

const SHARE = "packages/broker/partitions/share";
const IN_FLIGHT = `${SHARE}/state/in_flight.ts`;

const PARTITION_BUGS: readonly PlantedBug[] = [
  {
    name: "confirmed_before_state_write",
    file: `${SHARE}/state_driver.ts`,
    text: "return result ? this.#write() : DONE;",
    instead: "if (result) void this.#write(); return DONE;",
    caughtBy: ["history"],
  },
  {
    name: "stored_holes_archived",
    file: IN_FLIGHT,
    text: "ranges.extendTo(firstOffset - 1);",
    instead: "records.skip([{ firstOffset: ranges.endOffset, lastOffset: firstOffset - 1 }]);",
    caughtBy: ["history"],
  },
  {
    name: "renewal_ignored",
    file: IN_FLIGHT,
    text: "range.dueMs = nowMs + config.lockDurationMs;",
    instead: "continue;",
    caughtBy: ["history"],
    says: "held twice",
  },
  {
    name: "close_releases_other_members",
    file: IN_FLIGHT,
    text: "if (range.owner !== memberId) continue;",
    instead: "",
    caughtBy: ["history"],
    says: "held twice",
  },
  {
    name: "reactor_move_ends_locks",
    file: IN_FLIGHT,
    text: "dueMs: nowMs + range.dueMs",
    instead: "dueMs: range.dueMs",
    caughtBy: ["history", "deliveries"],
  },
  {
    name: "archived_one_delivery_early",
    file: IN_FLIGHT,
    text: "range.deliveryCount < config.deliveryCountLimit",
    instead: "range.deliveryCount + 1 < config.deliveryCountLimit",
    caughtBy: ["history"],
  },
  {
    name: "reload_drops_dead_letters",
    file: IN_FLIGHT,
    text: "state === ARCHIVING) range.state = state;",
    instead: "state === ARCHIVING) range.state = ARCHIVED;",
    caughtBy: ["history", "liveness"],
  },
  {
    name: "release_frees_key",
    file: IN_FLIGHT,
    text: "if (state !== AVAILABLE) closed.push(range);",
    instead: "closed.push(range); if (state !== AVAILABLE) continue;",
    caughtBy: ["history"],
    says: "key order",
  },
  {
    name: "backoff_ignored",
    file: IN_FLIGHT,
    text: "Math.min(backoffMs, config.backoffMaxMs)",
    instead: "0",
    caughtBy: ["deliveries"],
  },
  {
    name: "aborted_records_delivered",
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
    file: "packages/broker/sessions/share_sessions.ts",
    text: "await this.#options.all().surrender(member)",
    instead: "undefined",
    caughtBy: ["sessions"],
  },
  {
    name: "snapshot_omits_its_write",
    file: "packages/broker/share/coordinator/decide.ts",
    text: "...withUpdate(entry, update),",
    instead: "...entry,",
    caughtBy: ["history", "liveness"],
  },
  {
    name: "needed_snapshots_pruned",
    file: "packages/broker/share/coordinator/fold.ts",
    text: "Math.min(offset, snapshotOffset)",
    instead: "Math.min(offset, snapshotOffset + 1)",
    caughtBy: ["history", "responses", "start_offsets"],
  },
  {
    name: "new_partition_starts_at_latest",
    file: "packages/broker/groups/share/state/progress.ts",
    text: "known === undefined ? UNDECIDED : 0",
    instead: "UNDECIDED",
    caughtBy: ["history"],
  },
  {
    name: "client_accepts_failed_record",
    file: "packages/client/queue/worker/handlers.ts",
    text: 'this.#finish(task, "release");',
    instead: 'this.#finish(task, "accept");',
    caughtBy: ["handlers"],
  },
];

export const QUEUE_BUGS: readonly PlantedBug[] = [...PARTITION_BUGS, ...OTHER_BUGS];
