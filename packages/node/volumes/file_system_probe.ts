// Warns at startup about operations that a file system lacks, and that a node would first need much
// later. The start itself locks, renames and syncs, and names those failures. The probe uses one
// empty file and no sync. The start does not wait for it, and no result stops the node.

import { type FileHandle, open, unlink, utimes } from "node:fs/promises";
import { join } from "node:path";
import { FILE_MODE } from "@odradek/base/file_modes";
import { errorCode } from "@odradek/log/disk/errors";
import { isUnsupported } from "@odradek/native/files/failures";
import { volumeSpace } from "@odradek/native/files/space";
import { mappingError } from "@odradek/native/probes/file_mapping";
import type { Logger } from "@odradek/network";

/** Not a directory: Kafka would reject one that a crash has left. The next start reuses a file. */
const PROBE_FILE = ".odradek-probe";

interface Check {
  readonly operation: string;
  readonly consequence: string;
  /** Resolves with an error code, or rejects with an error that has one. */
  run(path: string, file: FileHandle): Promise<unknown>;
}

const CHECKS: readonly Check[] = [
  {
    operation: "ftruncate",
    consequence: "it will fail when a log is truncated, so move it to another file system",
    run: (_, file) => file.truncate(0),
  },
  {
    operation: "utimes",
    consequence: "compaction and moves restart the retention time of records without timestamps",
    run: (path) => utimes(path, new Date(), new Date()),
  },
  {
    operation: "mmap",
    consequence: "records are read into buffers, which takes more CPU time",
    run: (_, file) => mappingError(file.fd),
  },
];

export interface FileSystemProbe {
  /** True until the probe has finished. */
  readonly mayBeBlocked: boolean;
}

/** Probes locked directories in the background, with one call per directory at a time. */
export function probeFileSystems(
  directories: readonly { readonly path: string }[],
  logger: Logger,
): FileSystemProbe {
  const state = { mayBeBlocked: true };
  const probes = directories.map(({ path: directory }) => {
    const subject = `file system of log directory "${directory}"`;
    return probe(directory, (lack) => logger.warn(`The ${subject} ${lack}`)).catch(
      // The volume monitor and the logs handle full and failed disks.
      (error: unknown) => logger.info(`Cannot probe the ${subject}: ${errorCode(error)}`),
    );
  });
  void Promise.all(probes).then(() => (state.mayBeBlocked = false));
  return state;
}

async function probe(directory: string, report: (lack: string) => void): Promise<void> {
  if ((await volumeSpace(directory)).sizeBytes === 0) {
    report("does not report its size: the disk reserve is off, so monitor its free space");
  }
  const path = join(directory, PROBE_FILE);
  const file = await open(path, "a+", FILE_MODE);
  try {
    for (const { operation, consequence, run } of CHECKS) {
      const code = await run(path, file).catch(errorCode);
      if (typeof code !== "string") continue;
      const isLacking = isUnsupported(code) || (operation === "mmap" && code === "ENODEV");
      if (!isLacking) throw new Error(`${operation} failed with ${code}`);
      report(`does not support ${operation} (${code}): ${consequence}`);
    }
  } finally {
    await file.close().finally(() => unlink(path));
  }
}
