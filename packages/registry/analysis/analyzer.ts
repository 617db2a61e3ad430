// Runs schema jobs for all requests of a node, and remembers what they have found out about stored
// schemas. Those are parsed only when a request needs it, never while the log is replayed.

import { reason } from "@odradek/base";
import { Turns } from "@odradek/base/turns";
import type { Logger } from "@odradek/network";
import { RegistryError } from "../errors.ts";
import { isSameContract } from "../model/contract.ts";
import { digestOf, type SchemaContent, type SubjectVersion } from "../model/schema.ts";
import { contextOf } from "../model/subject.ts";
import type { RegistryState } from "../state/state.ts";
import { type Fingerprint, fingerprintOf } from "./fingerprint.ts";
import type { RunJob } from "./jobs.ts";
import { resolveStored } from "./sources.ts";

/** Further unparsable schemas are only counted. */
const WARNINGS_MAX = 100;
/** A job prints this many stored schemas at most, and stops adding more at this length. */
const BATCH = { countMax: 200, lengthMax: 256 * 1024 };

export class Analyzer {
  /** The results of the job `reformat`. */
  readonly reformatted = new WeakMap<SchemaContent, string>();
  readonly #runJob: RunJob;
  readonly #turns = new Turns();
  readonly #fingerprints = new WeakMap<SchemaContent, Fingerprint>();
  /** By state: the guids of schemas that we would print differently, by `Fingerprint.printed`. */
  readonly #reprinted = new WeakMap<RegistryState, Map<string, string[]>>();
  readonly #unparsable = new WeakMap<RegistryState, SubjectVersion[]>();
  readonly #logger: Pick<Logger, "warn">;
  #indexing: Promise<void> | undefined;

  constructor(runJob: RunJob, logger: Pick<Logger, "warn">) {
    this.#logger = logger;
    this.#runJob = runJob;
  }

  /** A client has one job in the queue at a time, so it cannot crowd out the others. */
  runnerFor(client: string, signal?: () => AbortSignal): RunJob {
    return (name, argument) =>
      this.#turns.take(client, async () => {
        signal?.().throwIfAborted();
        return await this.#runJob(name, argument).catch((error: unknown) => {
          throw new RegistryError("STORE_FAILED", `Cannot process the schema: ${reason(error)}`);
        });
      });
  }

  /** Undefined until `learn` has computed it. */
  fingerprint({ schema }: SubjectVersion): Fingerprint | undefined {
    return this.#fingerprints.get(schema);
  }

  /** Computes the fingerprints of some stored schemas. */
  async learn(
    state: RegistryState,
    entries: readonly SubjectVersion[],
    run: RunJob,
  ): Promise<void> {
    for (let next = 0; next < entries.length;) {
      const batch = [];
      let length = 0;
      while (next < entries.length && batch.length < BATCH.countMax && length < BATCH.lengthMax) {
        const entry = entries[next++] as SubjectVersion;
        if (this.#fingerprints.has(entry.schema)) continue;
        const resolved = resolveStored(state, entry);
        if (resolved instanceof RegistryError) {
          this.#fingerprints.set(
            entry.schema,
            fingerprintOf(entry.schema, { problem: resolved.message }),
          );
        } else {
          batch.push({ schema: entry.schema, source: resolved.source });
          length += resolved.length;
        }
      }
      const results =
        batch.length === 0
          ? []
          : await run(
              "printStored",
              batch.map((one) => one.source),
            );
      for (const [at, result] of results.entries()) {
        const { schema } = batch[at] as (typeof batch)[number];
        this.#fingerprints.set(schema, fingerprintOf(schema, result));
      }
    }
  }

  /**
   * Indexes the schemas that another registry has printed, so that each keeps its id under a new
   * subject. Returns undefined if all are indexed.
   */
  indexForeign(state: RegistryState): Promise<void> | undefined {
    if (this.#indexing === undefined && state.foreign.length > 0) {
      this.#indexing = this.#index(state).finally(() => (this.#indexing = undefined));
    }
    return this.#indexing;
  }

  /** The versions in a context whose text differs from `schema`, but would be printed like it. */
  reprintedAs(state: RegistryState, schema: SchemaContent, context: string): SubjectVersion[] {
    const digest = digestOf(schema);
    return (this.#reprinted.get(state)?.get(digest) ?? [])
      .flatMap((guid) => [...state.guids.get(guid)])
      .filter(
        (entry) => contextOf(entry.subject) === context && isSameContract(entry.schema, schema),
      )
      .filter((entry) => this.fingerprint(entry)?.printed === digest);
  }

  /** The number of versions from another registry that cannot be parsed. */
  unparsableCount(state: RegistryState): number {
    return this.#unparsable.get(state)?.filter((entry) => isCurrent(state, entry)).length ?? 0;
  }

  #reportUnparsable(state: RegistryState, entry: SubjectVersion, problem: string): void {
    const all = this.#unparsable.getOrInsert(state, []);
    if (all.push(entry) > WARNINGS_MAX) return;
    const { subject, version, id } = entry;
    const what = `version ${version} of subject ${JSON.stringify(subject)} (id ${id})`;
    this.#logger.warn(
      `Cannot parse ${what}: ${problem}. ` +
        "It is still served, but compatibility checks against it fail; " +
        "soft delete it, or set the subject's compatibility to NONE",
    );
  }

  async #index(state: RegistryState): Promise<void> {
    const reprinted = this.#reprinted.getOrInsertComputed(state, () => new Map());
    while (state.foreign.length > 0) {
      const some = state.foreign.splice(-BATCH.countMax).filter((one) => isCurrent(state, one));
      // A schema that stays out of the index only gets a second id if it is registered again.
      await this.learn(state, some, this.runnerFor("")).catch(() => undefined);
      for (const entry of some) {
        const { printed, problem } = this.fingerprint(entry) ?? {};
        if (problem !== undefined) this.#reportUnparsable(state, entry, problem);
        if (!printed || printed === digestOf(entry.schema)) continue;
        reprinted.set(printed, [...new Set(reprinted.get(printed)).add(entry.guid)]);
      }
    }
  }
}

/** False if a later record has replaced or removed the version. */
function isCurrent(state: RegistryState, { subject, version, schema }: SubjectVersion): boolean {
  return state.version(subject, version)?.schema === schema;
}
