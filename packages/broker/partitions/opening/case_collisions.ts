// On a case-insensitive file system, the default on macOS, `orders-0` and `Orders-0` are one
// directory. It belongs to the topic whose spelling it has, and the other replica stays offline.

import { Fault, type Files } from "@odradek/base";
import { META_FILE, partitionDirectoryName } from "@odradek/log/directories/mod";
import type { ClusterImage } from "@odradek/metadata";

interface NewReplica {
  readonly topic: { readonly name: string };
  readonly partition: number;
  readonly directory: { readonly path: string };
}

function ignoresCase(files: Files, logDirectory: string): boolean {
  return files.modifiedMs(`${logDirectory}/${META_FILE.toUpperCase()}`) !== undefined;
}

/** The stored name of the entry that `name` refers to, if it is spelled differently. */
export async function otherSpelling(
  files: Files,
  logDirectory: string,
  name: string,
): Promise<string | undefined> {
  if (!ignoresCase(files, logDirectory)) return undefined;
  const entries = (await files.list(logDirectory)) ?? [];
  return entries.find((entry) => differsInCase(entry.name, name))?.name;
}

/**
 * Throws Fault if the directory of a new replica is that of another existing topic. Call it when
 * all reactors have reached the image, so that both topics' owners know of the collision.
 */
export async function claimDirectoryName(
  { topic, partition, directory: { path } }: NewReplica,
  files: Files,
  image: () => ClusterImage,
): Promise<void> {
  if (!ignoresCase(files, path)) return;
  if (![...image().topics.values()].some(({ name }) => differsInCase(name, topic.name))) return;
  const own = partitionDirectoryName({ topic: topic.name, partition });
  // If two reactors create their replicas at once, the file system picks the winner.
  await files.makeDirectory(`${path}/${own}`);
  const stored = await otherSpelling(files, path, own);
  if (stored === undefined) return;
  throw new Fault(
    "configuration",
    `the file system ignores case, so its directory would be that of ${stored}; delete one of ` +
      "the topics, or put log.dirs on a case-sensitive volume",
  );
}

function differsInCase(one: string, other: string): boolean {
  return one !== other && one.length === other.length && one.toLowerCase() === other.toLowerCase();
}
