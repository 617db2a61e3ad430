// Stores what the leaders of mirrors report, for each partition with a replica on this broker. Any
// replica that becomes the leader then knows its lag without the source, and the metadata log does
// not grow.

import { idKeyOf } from "@odradek/base";
import { describedLinks, mirroredTopics, mirrorOf } from "@odradek/metadata/mirroring/state";
import { isOffline } from "../../../directories/log_directories.ts";
import { delay, type MirrorContext } from "../context.ts";
import { describeLink, liveBrokers } from "../status.ts";
import { type Completion, type ProgressFiles, progressKey } from "./progress_file.ts";

const INTERVAL_MS = 10_000;
/** The interval while a first copy is unfinished, so that its end is stored soon. */
const FIRST_COPY_INTERVAL_MS = 2000;
/** A smaller advance may only be the latency of a poll. */
const ADVANCE_MS_MIN = 1000;

/** Runs until the reactor stops. */
export async function recordProgress(context: MirrorContext, files: ProgressFiles): Promise<void> {
  const { clock, signal, reactor } = context;
  const directories = (): string[] =>
    reactor.broker.directories.filter((one) => !isOffline(one)).map(({ path }) => path);
  const progress = new Map<string, Completion>();
  const advance = (key: string, next: Completion): boolean => {
    const { atMs = -Infinity } = progress.get(key) ?? {};
    // The clock may have been set back.
    if (next.atMs < atMs + ADVANCE_MS_MIN && atMs <= clock.now()) return false;
    progress.set(key, next);
    return true;
  };
  // A read may hang. Until it ends, only that directory's file is not replaced.
  const isLoaded = new Map<string, boolean>();
  let hasChanged = false;
  const load = async (directory: string): Promise<void> => {
    isLoaded.set(directory, false);
    for (const [key, stored] of await files.read(directory)) advance(key, stored);
    isLoaded.set(directory, true);
    hasChanged ||= progress.size > 0;
  };
  for (let dueMs = 0; !signal.aborted; await delay(context, FIRST_COPY_INTERVAL_MS)) {
    for (const directory of directories()) if (!isLoaded.has(directory)) void load(directory);
    // A starting broker's metadata may lack its mirrors.
    if (!liveBrokers(context).some((id) => id === context.nodeId)) continue;
    const keys = localKeys(context);
    const current = new Set(keys.values());
    const isDue = clock.monotonic() >= dueMs;
    if (!isDue && current.isSubsetOf(progress)) continue;
    if (isDue) dueMs = clock.monotonic() + INTERVAL_MS;
    for (const [id, completion] of keys.size === 0 ? [] : await pollLeaders(context)) {
      const key = keys.get(id);
      if (key && (isDue || !progress.has(key)) && advance(key, completion)) hasChanged = true;
    }
    for (const key of progress.keys()) if (!current.has(key)) hasChanged = progress.delete(key);
    const loaded = directories().filter((one) => isLoaded.get(one));
    if (hasChanged && !signal.aborted) files.write(loaded, progress);
    hasChanged = false;
  }
}

/** The `progressKey` of each mirrored replica of this broker, by `idKeyOf`. */
function localKeys({ metadata: { image }, nodeId }: MirrorContext): Map<string, string> {
  const keys = new Map<string, string>();
  for (const topic of describedLinks(image).flatMap(({ name }) => mirroredTopics(image, name))) {
    const mirror = mirrorOf(image, topic.name);
    for (const { partition, replicas } of topic.partitions) {
      const ref = { topicId: topic.id, partition };
      if (mirror && replicas.some((id) => id === nodeId)) {
        keys.set(idKeyOf(ref), progressKey(ref, mirror));
      }
    }
  }
  return keys;
}

/** Leaders report durations, so the clocks of the brokers need not agree. */
async function pollLeaders(context: MirrorContext): Promise<[id: string, Completion][]> {
  const startMs = Math.floor(context.clock.now());
  const polls = describedLinks(context.metadata.image).map((link) => describeLink(context, link));
  return (await Promise.all(polls))
    .flatMap(({ partitions }) => partitions)
    .filter((one) => one.completeOffset >= 0)
    .map((one) => [idKeyOf(one), { atMs: startMs - one.lagMs, offset: one.completeOffset }]);
}
