// Online backup. It uses the object store of tiered storage.

import { boolean, long, password, table } from "../definition.ts";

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
  "odradek.backup.max.bytes.per.second": long(
    52_428_800,
    { min: 1, scope: "both" },
    "Quota for the backup uploads of one broker, in bytes per second.",
  ),
});
