// Online backup. It uses the object store of tiered storage.

import { boolean, list, long, password, table } from "../definition.ts";

export const BACKUP = table({
  "odradek.backup.enable": boolean(
    false,
    {},
    "Enables backups to the store of tiered storage. Set it on all brokers.",
  ),
  "odradek.backup.secret": password(
    null,
    {},
    "At least 32 random characters, the same on all brokers. It encrypts credentials in backups.",
  ),
  "odradek.backup.interval.ms": long(
    0,
    { min: 0, scope: "both" },
    "Time, in ms, from the start of one backup to the next; 0: only on request.",
  ),
  "odradek.backup.retention.ms": long(
    604_800_000,
    { min: -1, scope: "both" },
    "A backup is deleted once it is this many ms older than the newest; -1: no limit.",
  ),
  "odradek.backup.retention.grace.ms": long(
    86_400_000,
    { min: 0 },
    "Time, in ms, for which the earlier retention still applies after it was shortened.",
  ),
  "odradek.backup.exclude.topics": list(
    [],
    { scope: "both", entries: "not empty" },
    "Topics that are not backed up; `*` stands for any characters. `_schemas` always is.",
  ),
  "odradek.backup.partition.timeout.ms": long(
    300_000,
    { min: 0, scope: "both" },
    "Time, in ms, after which a backup finishes without an offline or failing partition. It is " +
      "then incomplete. Failures of the store are retried without a limit.",
  ),
  "odradek.backup.verify.interval.ms": long(
    86_400_000,
    { min: 0, scope: "both" },
    "Time, in ms, between background verifications, which download the newest backup; 0: never.",
  ),
  "odradek.backup.verify.max.bytes.per.second": long(
    5_242_880,
    { min: 1, scope: "both" },
    "Average download rate of the background verification, in bytes per second.",
  ),
  "odradek.restore.paused.topics": list(
    [],
    { scope: "both", entries: "not empty" },
    "Topics whose producers `odradek restore --replace` has paused. Each entry is a " +
      "topic id, a colon and the Unix time in ms at which the pause ends.",
  ),
  "odradek.backup.max.bytes.per.second": long(
    52_428_800,
    { min: 1, scope: "both" },
    "Quota for the backup uploads of one broker, in bytes per second.",
  ),
});
