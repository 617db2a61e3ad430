// Evicts a topic from the page cache, so that its consumer reads from disk.

import { execFile } from "node:child_process";
import { open, readdir } from "node:fs/promises";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { reason } from "@odradek/base";
import { Failure } from "../../failure.ts";

/** Flushes the topic's segments below these directories and drops them from the page cache. */
export async function evictTopic(topic: string, directories: readonly string[]): Promise<void> {
  for (const directory of directories) {
    try {
      const segments = (await readdir(directory, { recursive: true, withFileTypes: true })).filter(
        ({ name, parentPath }) =>
          name.endsWith(".log") && basename(parentPath).startsWith(`${topic}-`),
      );
      if (segments.length === 0) throw new Error(`it contains no segment of ${topic}`);
      for (const { parentPath, name } of segments) await evictFile(join(parentPath, name));
    } catch (cause) {
      const remedy = "--log-dir needs a broker's readable log directory, and GNU dd";
      const what = `Cannot evict the backlog in ${directory} from the page cache`;
      throw new Failure(`${what}: ${reason(cause)}. ${remedy}`, { cause });
    }
  }
}

async function evictFile(path: string): Promise<void> {
  // The kernel drops only clean pages.
  await using file = await open(path, "r");
  await file.datasync();
  // Node has no posix_fadvise. With count=0, dd applies POSIX_FADV_DONTNEED to the whole file.
  await promisify(execFile)("dd", [`if=${path}`, "iflag=nocache", "count=0"]);
}
