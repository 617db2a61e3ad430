// Everything that `_schemas` holds, indexed for the API. Only `replay.ts` changes it.

import type { JsonFields } from "../model/json.ts";
import { guidsOf, memoryBytes, type SubjectVersion } from "../model/schema.ts";
import { contextOf, DEFAULT_CONTEXT, isContextScope, qualify } from "../model/subject.ts";
import { KeySpellings } from "./spellings.ts";

export interface ContextState {
  /** The versions that use each id, oldest first. */
  readonly ids: Index<number>;
  /** The highest id that the log has ever shown, whether or not it still exists. */
  highestId: number;
  /** The value of the HIGHEST_ID record, which preserves `highestId` through compaction. */
  recordedId: number;
  /** Whether there is a CONTEXT record. */
  isDeclared: boolean;
}

const NONE: readonly SubjectVersion[] = [];

/** Versions by a key. Most keys have one version, which needs no set. */
export class Index<Key> {
  readonly #entries = new Map<Key, SubjectVersion | Set<SubjectVersion>>();

  get size(): number {
    return this.#entries.size;
  }

  /** In the order in which they were added. */
  get(key: Key): Iterable<SubjectVersion> {
    const found = this.#entries.get(key);
    if (found === undefined) return NONE;
    return found instanceof Set ? found : [found];
  }

  first(key: Key): SubjectVersion | undefined {
    const [first] = this.get(key);
    return first;
  }

  add(key: Key, entry: SubjectVersion): void {
    const found = this.#entries.get(key);
    if (found instanceof Set) found.add(entry);
    else this.#entries.set(key, found === undefined ? entry : new Set([found, entry]));
  }

  delete(key: Key, entry: SubjectVersion): void {
    const found = this.#entries.get(key);
    if (found instanceof Set) found.delete(entry);
    if (found instanceof Set ? found.size === 0 : found === entry) this.#entries.delete(key);
  }
}

export class RegistryState {
  readonly contexts = new Map<string, ContextState>();
  readonly guids = new Index<string>();
  /** By scope. A config is kept as stored, with the fields that this release does not use. */
  readonly configs = new Map<string, JsonFields>();
  readonly modes = new Map<string, string>();
  readonly spellings = new KeySpellings();
  /** Versions that another registry has printed, until the analyzer has taken them. */
  readonly foreign: SubjectVersion[] = [];
  /** The number of versions, including soft-deleted ones. */
  versionCount = 0;
  /** The sum of `memoryBytes` of all versions. */
  sizeBytes = 0;
  /** Increases whenever a live version is deleted or replaced, or an alias may have changed. */
  removals = 0;
  /** Records that were skipped because they are malformed. */
  malformedRecords = 0;
  /** By subject, ordered by version number. No list is empty. */
  readonly #subjects = new Map<string, SubjectVersion[]>();
  readonly #referrers = new Index<string>();
  #sortedSubjects: readonly string[] | undefined;

  constructor() {
    this.context(DEFAULT_CONTEXT);
  }

  /** All names in sorted order, including subjects whose versions are all soft-deleted. */
  get subjects(): readonly string[] {
    this.#sortedSubjects ??= [...this.#subjects.keys()].sort();
    return this.#sortedSubjects;
  }

  /** The subjects that the scope of a config or mode covers: itself, or those of its context. */
  subjectsIn(scope: string): readonly string[] {
    if (!isContextScope(scope)) return [scope];
    const context = contextOf(scope);
    return this.subjects.filter((subject) => contextOf(subject) === context);
  }

  get subjectCount(): number {
    return this.#subjects.size;
  }

  /** Oldest first. The list changes with the state, so it must not be kept across an await. */
  versions(subject: string, { deleted }: { readonly deleted: boolean }): readonly SubjectVersion[] {
    const all = this.#subjects.get(subject) ?? NONE;
    return deleted ? all : all.filter(({ isDeleted }) => !isDeleted);
  }

  /** May be soft-deleted. */
  version(subject: string, version: number): SubjectVersion | undefined {
    const all = this.#subjects.get(subject) ?? NONE;
    const found = all[indexFor(all, version)];
    return found?.version === version ? found : undefined;
  }

  /** The versions that use an id. */
  withId(context: string, id: number): Iterable<SubjectVersion> {
    return this.contexts.get(context)?.ids.get(id) ?? NONE;
  }

  /** The versions that refer to one directly, including soft-deleted ones. */
  referrers({ subject, version }: SubjectVersion): SubjectVersion[] {
    return [...this.#referrers.get(referenceKey(subject, version))];
  }

  /** Creates the context if it is new. */
  context(name: string): ContextState {
    const known = this.contexts.get(name);
    if (known !== undefined) return known;
    const created = { ids: new Index<number>(), highestId: 0, recordedId: 0, isDeclared: false };
    this.contexts.set(name, created);
    return created;
  }

  /** Adds a version, or replaces the one with its subject and number. */
  put(entry: SubjectVersion): void {
    const { subject, version, id } = entry;
    const all = this.#subjects.get(subject) ?? [];
    if (all.length === 0) {
      this.#subjects.set(subject, all);
      this.#sortedSubjects = undefined;
    }
    const at = indexFor(all, version);
    const replaced = all[at]?.version === version ? all[at] : undefined;
    if (replaced !== undefined) this.#unindex(replaced);
    all.splice(at, replaced === undefined ? 0 : 1, entry);
    const context = this.context(contextOf(subject));
    context.highestId = Math.max(context.highestId, id);
    context.ids.add(id, entry);
    for (const guid of guidsOf(entry)) this.guids.add(guid, entry);
    for (const key of referenceKeys(entry)) this.#referrers.add(key, entry);
    this.versionCount++;
    this.sizeBytes += memoryBytes(entry.schema);
  }

  remove(entry: SubjectVersion): void {
    const all = this.#subjects.get(entry.subject) ?? [];
    all.splice(indexFor(all, entry.version), 1);
    this.#unindex(entry);
    if (all.length > 0) return;
    this.#subjects.delete(entry.subject);
    this.#sortedSubjects = undefined;
  }

  #unindex(entry: SubjectVersion): void {
    this.context(contextOf(entry.subject)).ids.delete(entry.id, entry);
    for (const guid of guidsOf(entry)) this.guids.delete(guid, entry);
    for (const key of referenceKeys(entry)) this.#referrers.delete(key, entry);
    this.versionCount--;
    this.sizeBytes -= memoryBytes(entry.schema);
    if (!entry.isDeleted) this.removals++;
  }
}

/** The position of a version in a subject's list, or where it would be inserted. */
function indexFor(all: readonly SubjectVersion[], version: number): number {
  let [low, high] = [0, all.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((all[middle] as SubjectVersion).version < version) low = middle + 1;
    else high = middle;
  }
  return low;
}

function referenceKeys({ subject, schema }: SubjectVersion): string[] {
  return schema.references.map((reference) =>
    referenceKey(qualify(reference.subject, contextOf(subject)), reference.version),
  );
}

function referenceKey(subject: string, version: number): string {
  return `${version} ${subject}`;
}
