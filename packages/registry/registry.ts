// The schema registry of one node: an HTTP application over the store of `_schemas`.

import type { Clock, Random } from "@odradek/base";
import type { AppMetric, HttpApp, HttpError, HttpRequest, HttpResponse } from "@odradek/http";
import type { Logger } from "@odradek/network";
import type { SchemaLog } from "@odradek/protocol/messages/odradek/schema_log";
import { Analysis } from "./analysis/analysis.ts";
import { Analyzer } from "./analysis/analyzer.ts";
import type { RunJob } from "./analysis/jobs.ts";
import { type ApiOptions, handleRequest, renderError } from "./api/api.ts";
import type { RegistryAccess } from "./api/permissions.ts";
import { claimProblem, type RecordClaim } from "./claims.ts";
import { RegistryError } from "./errors.ts";
import type { RegistryState } from "./state/state.ts";
import { SchemaStore } from "./store/store.ts";

export interface RegistryOptions {
  readonly clusterId: string;
  readonly log: SchemaLog;
  readonly access: RegistryAccess;
  readonly runJob: RunJob;
  /** `odradek.schema.registry.max.bytes` */
  readonly sizeBytesMax: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Pick<Logger, "info" | "warn" | "error" | "audit">;
  /** Called when a claim that `verify` has confirmed may have become false. */
  readonly invalidate?: () => void;
}

export class SchemaRegistry implements HttpApp {
  readonly #api: ApiOptions & { readonly store: SchemaStore };

  /** Starts to load `_schemas`. Requests wait for that. */
  constructor(options: RegistryOptions) {
    const analyzer = new Analyzer(options.runJob, options.logger);
    let seen: { readonly state: RegistryState; readonly removals: number } | undefined;
    const changed = (state: RegistryState): void => {
      if (seen?.state !== state || seen.removals !== state.removals) options.invalidate?.();
      seen = { state, removals: state.removals };
      void analyzer.indexForeign(state);
    };
    this.#api = {
      ...options,
      analyzer,
      audit: options.logger.audit,
      store: new SchemaStore({ ...options, changed }),
    };
  }

  handle(request: HttpRequest): Promise<HttpResponse> {
    return handleRequest(request, this.#api);
  }

  /** Responds like `handle`, but a write is only decided: nothing is stored or audited. */
  dryRun(request: HttpRequest): Promise<HttpResponse> {
    const real = this.#api.store;
    const store: ApiOptions["store"] = {
      read: (query) => real.read(query),
      readImmutable: (query) => real.readImmutable(query),
      write: (decide) => real.read((state) => decide(state).reply),
    };
    return handleRequest(request, { ...this.#api, store, audit: undefined });
  }

  errorResponse(error: HttpError): HttpResponse {
    return renderError(error);
  }

  /** Returns, for each claim, why it is false, or null. Rejects if `_schemas` cannot be read. */
  async verify(claims: readonly RecordClaim[]): Promise<readonly (string | null)[]> {
    const { store, analyzer } = this.#api;
    const analysis = new Analysis(analyzer, analyzer.runnerFor("broker"));
    const rejection = new RegistryError("SCHEMA_NOT_FOUND", "A claim is false");
    let problems: readonly (string | null)[] = [];
    // A rejection must be an error, so that the store catches up before it is final.
    await store
      .readImmutable((state) => {
        problems = claims.map((claim) => claimProblem(state, claim, analysis));
        if (problems.some((problem) => problem !== null)) throw rejection;
      })
      .catch((error: unknown) => {
        if (error !== rejection) throw error;
      });
    return problems;
  }

  metrics(): AppMetric[] {
    const { state, isAvailable, conflicts } = this.#api.store;
    const metric = (name: string, help: string, value: number | undefined): AppMetric => ({
      name: `odradek_schema_registry_${name}`,
      help,
      type: name.endsWith("_total") ? "counter" : "gauge",
      samples: value === undefined ? [] : [{ value }],
    });
    return [
      metric("available", "1 if _schemas is loaded and its leader responds.", Number(isAvailable)),
      metric("subjects", "Subjects, including soft-deleted ones.", state?.subjectCount),
      metric("versions", "Schema versions, including soft-deleted ones.", state?.versionCount),
      metric("size_bytes", "Estimated memory that all versions use.", state?.sizeBytes),
      metric("malformed_records", "Skipped records in _schemas.", state?.malformedRecords),
      metric(
        "unparsable_versions",
        "Versions from another registry that cannot be parsed.",
        state && this.#api.analyzer.unparsableCount(state),
      ),
      metric(
        "write_conflicts_total",
        "Writes retried because another node's came first.",
        conflicts,
      ),
    ];
  }

  async close(): Promise<void> {
    this.#api.store.close();
  }
}
