// What one request needs to know about schema texts. Each method returns its result at once, or
// starts a job and throws Pending; the result is then kept for the request's next attempt.

import type { CompatibilityOptions } from "@odradek/schemas";
import { RegistryError } from "../errors.ts";
import type { SchemaContent, SubjectVersion } from "../model/schema.ts";
import { contextOf } from "../model/subject.ts";
import type { RegistryState } from "../state/state.ts";
import type { Analyzer } from "./analyzer.ts";
import type { Fingerprint } from "./fingerprint.ts";
import type { PrintedCandidate, RunJob, SchemaProblem } from "./jobs.ts";
import { Pending } from "./pending.ts";
import {
  invalidSchema,
  type PlacedSchema,
  type ResolvedSource,
  resolveSource,
  resolveStored,
} from "./sources.ts";

/** The results for the request's schema, valid while its references resolve to the same schemas. */
interface CandidateResults extends ResolvedSource {
  printed?: PrintedCandidate | SchemaProblem;
  /** Incompatibilities by the earlier schema, valid for `comparedWith`. */
  verdicts: WeakMap<SchemaContent, readonly string[]>;
  comparedWith?: string;
}

export class Analysis {
  readonly #analyzer: Analyzer;
  readonly #run: RunJob;
  #candidate: CandidateResults | undefined;

  constructor(analyzer: Analyzer, run: RunJob) {
    this.#analyzer = analyzer;
    this.#run = run;
  }

  /** Parses and prints the request's schema. Throws RegistryError if it is invalid. */
  print(state: RegistryState, candidate: PlacedSchema): PrintedCandidate {
    const results = this.#resultsFor(state, candidate);
    if (results.printed !== undefined) return unlessProblem(results.printed);
    const job = this.#run("printCandidate", results.source);
    throw new Pending(job.then((printed) => (results.printed = printed)));
  }

  /** Why the request's schema may not follow `previous`, by the newest version that forbids it. */
  incompatibilities(
    state: RegistryState,
    candidate: PlacedSchema,
    { previous, ...options }: CompatibilityOptions & { previous: readonly SubjectVersion[] },
  ): readonly string[] {
    const results = this.#resultsFor(state, candidate);
    if (results.comparedWith !== JSON.stringify(options)) results.verdicts = new WeakMap();
    results.comparedWith = JSON.stringify(options);
    const { verdicts, source } = results;
    const newestFirst = previous.toReversed();
    const open = newestFirst.find(({ schema }) => verdicts.get(schema)?.length !== 0);
    const known = open === undefined ? [] : verdicts.get(open.schema);
    if (known !== undefined) return known;
    const compareAll = async (): Promise<void> => {
      for (const entry of newestFirst) {
        const messages = verdicts.get(entry.schema) ?? (await compare(entry));
        verdicts.set(entry.schema, messages);
        if (messages.length > 0) return;
      }
    };
    const compare = async (entry: SubjectVersion): Promise<readonly string[]> => {
      const { version } = entry;
      const stored = resolveStored(state, entry);
      if (stored instanceof RegistryError) {
        return [`NOT_COMPARABLE: cannot compare with version ${version}: ${stored.message}`];
      }
      const job = { ...options, candidate: source, version, previous: stored.source };
      return await this.#run("compare", job);
    };
    throw new Pending(compareAll());
  }

  /** The fingerprints of stored versions, in their order. */
  fingerprints(state: RegistryState, entries: readonly SubjectVersion[]): Fingerprint[] {
    const known = entries.flatMap((entry) => this.#analyzer.fingerprint(entry) ?? []);
    if (known.length === entries.length) return known;
    throw new Pending(this.#analyzer.learn(state, [...entries], this.#run));
  }

  /** A version in the same context that another registry has stored with a different text. */
  reprinted(state: RegistryState, { subject, schema }: PlacedSchema): SubjectVersion | undefined {
    const indexing = this.#analyzer.indexForeign(state);
    if (indexing !== undefined) throw new Pending(indexing);
    return this.#analyzer.reprintedAs(state, schema, contextOf(subject))[0];
  }

  /** Avro with its references inlined, or Protobuf as a descriptor. Throws RegistryError. */
  reformatted(state: RegistryState, entry: SubjectVersion): string {
    const { reformatted } = this.#analyzer;
    const known = reformatted.get(entry.schema);
    if (known !== undefined) return known;
    const job = this.#run("reformat", resolveSource(state, entry).source);
    throw new Pending(job.then((one) => reformatted.set(entry.schema, unlessProblem(one).text)));
  }

  #resultsFor(state: RegistryState, candidate: PlacedSchema): CandidateResults {
    const resolved = resolveSource(state, candidate);
    const { included } = resolved;
    const known = this.#candidate;
    const isSame =
      known?.source.text === resolved.source.text &&
      known.included.length === included.length &&
      known.included.every((schema, at) => schema === included[at]);
    this.#candidate = isSame ? known : { ...resolved, verdicts: new WeakMap() };
    return this.#candidate;
  }
}

function unlessProblem<T extends object>(result: T | SchemaProblem): T {
  if (!("problem" in result)) return result;
  const { problem, isTooLarge } = result;
  throw isTooLarge ? new RegistryError("TOO_LARGE", problem) : invalidSchema(problem);
}
