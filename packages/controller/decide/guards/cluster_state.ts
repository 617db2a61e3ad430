// Protects the state that Odradek keeps in cluster-wide broker configs from edits by clients, and
// backups from a mistyped retention.

import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { kindOf } from "@odradek/metadata/extensions/keys";
import { GuardViolation, isExempt } from "@odradek/metadata/guards/check";
import { CLUSTER_WIDE_KEYS } from "@odradek/metadata/guards/cluster_wide_keys";
import { MAINTENANCE_KEY } from "@odradek/metadata/maintenance";
import { Refusal } from "@odradek/protocol/refusal";
import { LEDGER_KEY } from "../../balancer/ledger.ts";
import type { ConfigsChange } from "./topic_configs.ts";

export interface BrokerConfigsChange extends ConfigsChange {
  /** The keys that the request changes with APPEND or SUBTRACT. */
  readonly editedLists: readonly string[];
}

const BACKUP_RETENTION_KEY = "odradek.backup.retention.ms";
const BACKUP_RETENTION_MS_MIN = 3_600_000;

const PROBLEMS = new Map<string, string>([
  [LEDGER_KEY, "only the controller may change it; odradek.balancing.enable=false stops new moves"],
  [MAINTENANCE_KEY, "change it with `odradek maintenance`"],
]);

export function checkClusterState(change: BrokerConfigsChange, config: ResolvedConfig): void {
  const { name, before, after, editedLists } = change;
  checkBackupRetention(change, config);
  if (name !== "") return checkSingleBroker(change);
  for (const [key, remedy] of PROBLEMS) {
    if ((before.get(key) ?? "") === (after.get(key) ?? "") || isExempt(key, config)) continue;
    if (isUnreadable(key, before.get(key))) continue;
    // `odradek maintenance` of every release adds or removes one id, which keeps the other marks.
    if (key === MAINTENANCE_KEY && editedLists.includes(key)) continue;
    const problem = `${key} holds the state of an operation in progress: ${remedy}`;
    throw new GuardViolation(problem, { kind: key, rule: "cluster-state", subject: key });
  }
}

/** Such a value is usually a number of days or hours. */
function checkBackupRetention({ before, after }: ConfigsChange, config: ResolvedConfig): void {
  const [key, value] = [BACKUP_RETENTION_KEY, after.get(BACKUP_RETENTION_KEY)];
  if (value === undefined || value === before.get(key) || isExempt(key, config)) return;
  const ms = Number(value);
  if (!(ms >= 0 && ms < BACKUP_RETENTION_MS_MIN)) return;
  const problem =
    `${key}=${ms} is less than an hour, and would delete nearly all backups; the unit is ms, so ` +
    "30 days are 2592000000";
  throw new GuardViolation(problem, { kind: key, rule: "backup-retention", subject: key });
}

/** An operator repairs such a value without an exemption. */
function isUnreadable(key: string, text = ""): boolean {
  const kind = kindOf("cluster", key);
  return kind?.codec.decode(text, kind.version).ok === false;
}

/** A value for one node would be ignored, or apply only while it is the active controller. */
function checkSingleBroker({ name, before, after }: ConfigsChange): void {
  for (const key of CLUSTER_WIDE_KEYS) {
    if (!after.has(key) || after.get(key) === before.get(key)) continue;
    const remedy = PROBLEMS.get(key) ?? "set it for the whole cluster, with --entity-default";
    throw new Refusal("INVALID_REQUEST", `Cannot set ${key} for broker ${name}: ${remedy}`);
  }
}
