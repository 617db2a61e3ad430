// The audit event of a request. It is derived from the records that the request writes, so it
// covers every route, and a producer that registers an existing schema leaves none.

import { type Caller, HttpError } from "@odradek/http";
import {
  actorOf,
  type AuditOutcome,
  type AuditResource,
  type AuditTrail,
} from "@odradek/network/audit/event";
import { RegistryError } from "../errors.ts";
import { parseObject } from "../model/json.ts";
import { decodeKey, type SchemasRecord } from "../state/records.ts";
import type { ApiCall, ApiHandler } from "./call.ts";

/** Routes whose failures are audited even if they write nothing. */
const CHANGING = /^(PUT|DELETE) |^POST \/subjects\/:subject\/versions$/;
/** Schemas, metadata and rule sets are left out: they are large, and may contain secrets. */
const SHOWN_FIELDS = [
  "version",
  "id",
  "deleted",
  "compatibilityLevel",
  "compatibilityGroup",
  "normalize",
  "alias",
  "mode",
];
const RESOURCES_MAX = 1000;

export function auditedHandler(handle: ApiHandler, caller: Caller, audit: AuditTrail): ApiHandler {
  return async (call) => {
    let records: readonly SchemasRecord[] = [];
    let outcome: AuditOutcome = "failure";
    let error: string | undefined;
    const store: ApiCall["store"] = {
      read: (query) => call.store.read(query),
      readImmutable: (query) => call.store.readImmutable(query),
      async write(decide, signal) {
        const reply = await call.store.write((state) => {
          const decision = decide(state);
          records = decision.records;
          if (records.length > 0) outcome = "unknown";
          return decision;
        }, signal);
        outcome = "success";
        return reply;
      },
    };
    try {
      return await handle({ ...call, store });
    } catch (cause) {
      const status = cause instanceof HttpError ? cause.status : 500;
      error = String(cause instanceof RegistryError ? cause.code : status);
      throw cause;
    } finally {
      if (records.length > 0 || (error !== undefined && CHANGING.test(caller.api))) {
        audit.record({
          kind: "change",
          api: caller.api,
          ...actorOf(caller),
          outcome,
          error,
          details: { path: call.request.path },
          resources: records.slice(0, RESOURCES_MAX).flatMap(resourcesOf),
          omitted: Math.max(0, records.length - RESOURCES_MAX),
        });
      }
    }
  };
}

function resourcesOf(record: SchemasRecord): AuditResource[] {
  const key = decodeKey(parseObject(record.key) ?? {});
  if (typeof key !== "object" || key.type === "HIGHEST_ID") return [];
  const fields = { ...key, ...(record.value !== null && parseObject(record.value)) };
  const shown = Object.entries(fields).filter(([name]) => SHOWN_FIELDS.includes(name));
  const op = record.value === null ? "delete" : "set";
  const values = { record: key.type, op, ...Object.fromEntries(shown) };
  return "subject" in key
    ? [{ type: "Subject", name: key.subject, values }]
    : [{ type: "Context", name: key.context, values }];
}
