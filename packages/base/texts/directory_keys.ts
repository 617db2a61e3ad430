// The configuration keys from which the launcher derives a node's write permissions.

/** The directories of tiered storage and of backups, if their store is a file system. */
export const STORE_ROOT_KEYS = ["rsm.config.storage.root", "odradek.backup.storage.root"] as const;

/** All keys that name a directory, apart from `log.dirs` and `log.dir`. */
export const DIRECTORY_KEYS = [
  "metadata.log.dir",
  "odradek.audit.log.dir",
  ...STORE_ROOT_KEYS,
] as const;
