// Selects the backup point of a restore, and warns if another one is more likely to have the
// records.

import { Fault } from "@odradek/base";
import { storedTopicConfigs } from "@odradek/metadata";
import { decodeBackupImage } from "@odradek/metadata/backup/image";
import { COPY_EPOCH_GAP } from "@odradek/metadata/copies";
import { exceptionsOf, type RestoreSelection } from "@odradek/operations/restore/selection";
import { counted } from "@odradek/operations/texts";
import type {
  BackedUpTopic,
  BackupCatalog,
  BackupPoint,
  CatalogEntry,
} from "@odradek/protocol/schemas/backup";
import type { BackupLocation } from "@odradek/tiered/backup/format";
import { listClusters, readCatalog, readPoint } from "@odradek/tiered/backup/reader";
import { hasKind } from "@odradek/tiered/failure";

export interface PointCriteria extends RestoreSelection {
  /** Default: the newest point that has all of the selection. */
  readonly pointId?: number | undefined;
  /** Selects the point from which `topic` can be restored as it was at this Unix time in ms. */
  readonly asOfMs?: number | undefined;
  /** The id of the topic that is to be replaced. A point with another one is preferred. */
  readonly replacedId?: string | undefined;
  /** One of its leader epochs, which shows whether it was itself restored. */
  readonly replacedEpoch?: number | undefined;
  /** With it, a lost or corrupt catalog is reported, and the points are found by a listing. */
  readonly warn?: ((message: string) => void) | undefined;
}

/** A topic that has lost more than this share of its records between two points had an accident. */
const LOST_SHARE_MAX = 0.5;

export async function findPoint(
  location: BackupLocation,
  criteria: PointCriteria,
): Promise<BackupPoint> {
  const { pointId, warn } = criteria;
  const catalog = await readCatalog(location, warn);
  const newestFirst = catalog.points.toReversed().filter(({ id }) => id === (pointId ?? id));
  const search = new PointSearch(location, criteria);
  const { asOfMs, replacedId } = criteria;
  let point: BackupPoint | undefined;
  if (pointId !== undefined) point = await search.newest(newestFirst);
  else if (asOfMs !== undefined) point = await search.asOf(newestFirst, asOfMs);
  else if (replacedId === undefined) point = await search.newest(newestFirst);
  else point = await search.newest(await search.replacing(newestFirst, replacedId));
  if (point === undefined) throw await noSuchPoint(location, catalog, criteria);
  const { id } = point.summary;
  const { isDamaged, verifiedMs } = newestFirst.find((entry) => entry.id === id) ?? {};
  if (isDamaged || (id < catalog.suspectBelowId && !verifiedMs)) {
    const state = isDamaged ? "is" : "may be";
    warn?.(`Point ${id} ${state} damaged: see odradek backup verify --records`);
  }
  if (criteria.asOfMs === undefined) {
    await search.warnOfEarlier(
      point,
      newestFirst.filter((entry) => entry.id < id),
    );
  }
  return point;
}

export function offsetCountOf({ partitions }: BackedUpTopic): number {
  return partitions.reduce((sum, { startOffset, endOffset }) => sum + endOffset - startOffset, 0);
}

/** The offsets of an earlier point that a later one no longer has. */
function lostCount(earlier: BackedUpTopic, later: BackedUpTopic): number {
  return earlier.partitions.reduce((sum, { startOffset, endOffset }, i) => {
    const laterStart = later.partitions[i]?.startOffset ?? endOffset;
    return sum + Math.max(0, Math.min(endOffset, laterStart) - startOffset);
  }, 0);
}

function hasLostMost(earlier: BackedUpTopic, later: BackedUpTopic): boolean {
  return lostCount(earlier, later) > LOST_SHARE_MAX * offsetCountOf(earlier);
}

export function isCompacted(
  point: BackupPoint,
  { name, inheritedConfigs }: BackedUpTopic,
): boolean {
  const own = storedTopicConfigs(decodeBackupImage(point.metadata), name)?.get("cleanup.policy");
  const inherited = inheritedConfigs.find((one) => one.name === "cleanup.policy")?.value;
  return (own ?? inherited ?? "").includes("compact");
}

class PointSearch {
  readonly #location: BackupLocation;
  readonly #criteria: PointCriteria;

  constructor(location: BackupLocation, criteria: PointCriteria) {
    this.#location = location;
    this.#criteria = criteria;
  }

  /** An incomplete point is selected only if no complete one has the same topic. */
  async newest(newestFirst: readonly CatalogEntry[]): Promise<BackupPoint | undefined> {
    const { topic, warn } = this.#criteria;
    let incomplete: BackupPoint | undefined;
    for (const entry of newestFirst) {
      const point = await this.#read(entry);
      const topicId = this.#topicOf(point)?.topicId;
      if (incomplete !== undefined && topicId !== this.#topicOf(incomplete)?.topicId) break;
      if (topic !== undefined && topicId === undefined) continue;
      if (exceptionsOf(point, this.#criteria).length > 0) incomplete ??= point;
      else {
        const id = incomplete?.summary.id;
        if (id !== undefined)
          warn?.(`The newer --point ${id} is incomplete: see odradek backup list`);
        return point;
      }
    }
    return incomplete;
  }

  /**
   * Returns the points of the topic that was deleted before the existing one was created, or else
   * those of the existing one. Throws if that choice would be a guess.
   */
  async replacing(newestFirst: readonly CatalogEntry[], id: string): Promise<CatalogEntry[]> {
    const { topic, warn } = this.#criteria;
    const byTopicId = new Map<string, CatalogEntry[]>();
    for (const entry of newestFirst) {
      const point = await this.#read(entry).catch((error: unknown) => {
        if (!(error instanceof Fault) || error.kind !== "corrupt") throw error;
        return void warn?.(`Point ${entry.id} is damaged, and was not considered`);
      });
      const topicId = point && this.#topicOf(point)?.topicId;
      if (topicId !== undefined) byTopicId.getOrInsert(topicId, []).push(entry);
    }
    const [deleted, ...others] = [...byTopicId].flatMap(([one, all]) => (one === id ? [] : [all]));
    if (deleted === undefined) return byTopicId.get(id) ?? [];
    // After an earlier replacement, the deleted topic is the one that was not wanted.
    const wasReplaced =
      (this.#criteria.replacedEpoch ?? 0) >= COPY_EPOCH_GAP ||
      deleted[0]?.savedTopicIds.some((one) => byTopicId.has(one));
    if (others.length === 0 && !wasReplaced) return deleted;
    const ids = Array.from(byTopicId.values(), ([newest]) => newest?.id).join(", ");
    throw new Fault(
      "configuration",
      `Topic ${topic} has been created several times, and the newest points of each are ${ids}. ` +
        `Select a --point: see odradek backup list --topic ${topic}`,
    );
  }

  /** Prefers the first point after the time, since the last one before it lacks records. */
  async asOf(newestFirst: readonly CatalogEntry[], ms: number): Promise<BackupPoint | undefined> {
    const before = await this.newest(newestFirst.filter(({ completedMs }) => completedMs <= ms));
    const next = newestFirst.findLast(({ startedMs }) => startedMs >= ms) ?? newestFirst[0];
    if (next === undefined) return undefined;
    const after = await this.#read(next);
    const [earlier, later] = [before && this.#topicOf(before), this.#topicOf(after)];
    if (later === undefined) return before ?? (await this.#oldest(newestFirst));
    if (next.startedMs < ms && later.topicId === this.#criteria.replacedId) {
      const problem = `All points are older than that time, and lack records of ${later.name}`;
      throw new Fault("configuration", `${problem}. First run odradek backup create`);
    }
    if (earlier === undefined) return after;
    const isUsable =
      earlier.topicId === later.topicId &&
      !hasLostMost(earlier, later) &&
      !isCompacted(after, later) &&
      exceptionsOf(after, this.#criteria).length === 0;
    return isUsable ? after : before;
  }

  /** A topic that was restored or mirrored has records from before its creation. */
  async #oldest(newestFirst: readonly CatalogEntry[]): Promise<BackupPoint | undefined> {
    return await this.newest(newestFirst.toReversed());
  }

  async warnOfEarlier(point: BackupPoint, older: readonly CatalogEntry[]): Promise<void> {
    const { warn } = this.#criteria;
    const topic = this.#topicOf(point);
    if (topic === undefined || warn === undefined) return;
    const { name, topicId } = topic;
    const deletedId = await this.#newestWhere(older, (other) => other?.topicId !== topicId);
    if (deletedId !== undefined) {
      // Either topic can be the wanted one: this point's may have been deleted too.
      warn(
        `Topic ${name} was created again or restored, and --point ${deletedId} has an older ` +
          `topic of that name. Compare their records with odradek backup list --topic ${name}`,
      );
    }
    const isRicher = (other: BackedUpTopic | undefined): boolean =>
      other?.topicId !== topicId ||
      (hasLostMost(other, topic) && offsetCountOf(topic) < LOST_SHARE_MAX * offsetCountOf(other));
    const richerId = await this.#newestWhere(older, isRicher);
    if (richerId === undefined || richerId === deletedId) return;
    warn(
      `This point has ${offsetCountOf(topic)} records of ${name}, and --point ${richerId} has ` +
        `more than twice as many: see odradek backup list --topic ${name}`,
    );
  }

  /**
   * A binary search for the newest point whose topic meets a condition that also holds for older
   * ones. Returns undefined if there is none, or if that point lacks the topic.
   */
  async #newestWhere(
    newestFirst: readonly CatalogEntry[],
    holds: (topic: BackedUpTopic | undefined) => boolean,
  ): Promise<number | undefined> {
    let found: number | undefined;
    for (let [low, high] = [0, newestFirst.length]; low < high;) {
      const middle = (low + high) >>> 1;
      const { id, object } = newestFirst[middle] as CatalogEntry;
      // Damage to another point must not prevent this restore.
      const point = await readPoint(this.#location, object).catch(() => undefined);
      const other = point && this.#topicOf(point);
      if (holds(other)) [high, found] = [middle, other === undefined ? found : id];
      else low = middle + 1;
    }
    return found;
  }

  #topicOf({ topics }: BackupPoint): BackedUpTopic | undefined {
    return topics.find(({ name }) => name === this.#criteria.topic);
  }

  #read({ id, object }: CatalogEntry): Promise<BackupPoint> {
    return readPoint(this.#location, object).catch((error: unknown) => {
      if (!hasKind(error, "missing", "corrupt")) throw error;
      throw new Fault("corrupt", `${error.message}. Select another --point than ${id}`);
    });
  }
}

async function noSuchPoint(
  location: BackupLocation,
  catalog: BackupCatalog,
  { pointId, topic }: PointCriteria,
): Promise<Fault> {
  const which = pointId === undefined ? "complete backup point" : `backup point ${pointId}`;
  const content = topic === undefined ? "" : ` with topic ${topic}`;
  const ids = catalog.points.map(({ id }) => String(id)).reverse();
  const others = ids.length === 0 ? "" : `; it has ${counted("point", ids)}`;
  const cause =
    pointId !== undefined && isDeleted(catalog, pointId)
      ? ". That point has expired or was deleted. If its restore is incomplete, delete the " +
        "topics of that restore, and restore another --point"
      : "";
  const clusters = (await listClusters(location)).filter((id) => id !== location.clusterId);
  const elsewhere =
    clusters.length === 0 ? "" : `. --from-cluster selects other backups: ${clusters.join(", ")}`;
  return new Fault(
    "configuration",
    `Cluster ${location.clusterId} has no ${which}${content}${others}${cause}${elsewhere}`,
  );
}

export function isDeleted({ points, pending, nextId }: BackupCatalog, pointId: number): boolean {
  return (
    pointId >= 1 && pointId < nextId && ![...points, pending].some((one) => one?.id === pointId)
  );
}
