// Renames the obsolete copies of a duplicated replica to `-stray`. The reactor that opens the
// remaining copy does it: with newer metadata, another thread could choose differently.

import { offsetsKey } from "@odradek/log/directories/mod";
import { countReplicas, forgetFound } from "../directories/log_directories.ts";
import type { DuplicateReplica } from "./duplicates.ts";
import { inDirectory, type RestorationOptions } from "./stray_restoration.ts";
import { moveStray } from "./strays.ts";

export async function retireOutdated(
  duplicate: DuplicateReplica,
  options: RestorationOptions,
): Promise<void> {
  const { name, topic, partition, current, outdated, usedLast } = duplicate;
  for (const directory of outdated) {
    // The audit checks the remaining copy against the high watermark of the one used last.
    if (directory === usedLast) directory.replicas.delete(name);
    else forgetFound(directory, duplicate);
    await inDirectory(directory, options, async () => {
      const [path, key] = [`${directory.path}/${name}`, offsetsKey(topic, partition)];
      if (directory !== usedLast) await options.forget({ directory: directory.id, key });
      const stray = await moveStray(path, options);
      if (stray === undefined) return;
      countReplicas(directory, -1);
      const kept = `${current[0]?.path}/${name}`;
      options.logger.warn(`"${path}" is superseded by "${kept}": renamed to "${stray}"`);
    });
  }
}
