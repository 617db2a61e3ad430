// What the system says when the disk fails, as Faults that name the file.

import { Fault, type FaultKind, sleep, systemClock } from "@odradek/base";
import { SyncFailure } from "@odradek/native/files/failures";
import { releaseBallast } from "./ballast.ts";

const FULL = new Set(["ENOSPC", "EDQUOT", "EFBIG"]);
/** The system has none left for this process now, and may have some soon. */
const SHORT = new Set(["EMFILE", "ENFILE", "ENOMEM", "EAGAIN"]);
/** What was asked for made no sense: a disk that fails says something else. */
const MISTAKEN = new Set(["EBADF", "EFAULT", "EINVAL", "ENAMETOOLONG"]);
/** How long is waited for what is short, and for how long at a time. */
const SHORT_MS_MAX = 10_000;
const LOOK_MS = 50;

/** Runs `action` on `path`; what the system throws becomes a Fault. */
export function onDisk<T>(verb: string, path: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (hasMadeSpace(verb, error)) return onDisk(verb, path, action);
    throw diskFault(verb, path, error);
  }
}

/** A failed sync is never repeated, because the kernel reports a lost write only once. */
function hasMadeSpace(verb: string, error: unknown): boolean {
  const isRepeatable = verb !== "sync" && verb !== "close";
  return isRepeatable && FULL.has(errorCode(error)) && releaseBallast();
}

/**
 * As `onDisk`. Where the system is short of descriptors or memory it waits for them: work that is
 * half done could not begin anew. So `action` can be repeated.
 */
export async function onDiskAsync<T>(
  verb: string,
  path: string,
  action: () => Promise<T>,
): Promise<T> {
  const endMs = systemClock.monotonic() + SHORT_MS_MAX;
  for (;;) {
    try {
      return await action();
    } catch (error) {
      if (hasMadeSpace(verb, error)) continue;
      if (!isShortage(error) || systemClock.monotonic() >= endMs) {
        throw diskFault(verb, path, error);
      }
    }
    await sleep(systemClock, LOOK_MS);
  }
}

/** The system says that it has no more of something for this process. */
export function isShortage(error: unknown): boolean {
  return SHORT.has(errorCode(error));
}

export function diskFault(verb: string, path: string, error: unknown): Fault {
  if (error instanceof SyncFailure) {
    return new Fault(error.kind, `Cannot sync "${path}": ${error.message}`);
  }
  if (error instanceof Fault) return error;
  const code = errorCode(error);
  return new Fault(kindOf(code), `Cannot ${verb} "${path}": ${WORDS[code] ?? code}`, {
    cause: error,
  });
}

/** Only what the system says of files is the disk's: anything else is a mistake of ours. */
function kindOf(code: string): FaultKind {
  if (FULL.has(code)) return "disk full";
  const isOfFiles = /^E(?!RR_)[A-Z\d]+$/.test(code) || code === "ERR_ACCESS_DENIED";
  return isOfFiles && !SHORT.has(code) && !MISTAKEN.has(code) ? "disk" : "process";
}

/** `ENOENT` and the like; the text of errors that have none. */
export function errorCode(error: unknown): string {
  const code = (error as NodeJS.ErrnoException | null)?.code;
  return typeof code === "string" ? code : String(error);
}

const WORDS: Readonly<Record<string, string>> = {
  EACCES: "permission denied",
  EPERM: "not permitted",
  ERR_ACCESS_DENIED: "outside the directories that this process may write to",
  ERR_FS_FILE_TOO_LARGE: "it is larger than the limit of 2 GiB",
  ENOSPC: "no space left",
  EDQUOT: "the disk quota is exceeded",
  EFBIG: "the file would be too large",
  ENAMETOOLONG: "the name is too long",
  EIO: "the disk failed (EIO)",
  EROFS: "the file system is read-only (for a systemd service, check ReadWritePaths=)",
  ENOENT: "no such file or directory",
  EEXIST: "it already exists",
  ENOTDIR: "not a directory",
  EISDIR: "it is a directory",
  EMFILE: "too many open files (ulimit -n)",
  ENFILE: "too many open files on this machine",
  ENOMEM: "out of memory",
  ENOLCK: "the file system does not support locking it",
};
