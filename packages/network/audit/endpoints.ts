// Makes the endpoints of administrative APIs record one audit event per request, before the
// response is sent. Other endpoints are returned as they are, so they pay nothing.

import { reason } from "@odradek/base";
import type { ApiName, OwnApiName } from "@odradek/protocol/apis";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import type { Principal, RequestContext } from "../context.ts";
import type { Endpoint } from "../endpoint.ts";
import type { Logger } from "../logging.ts";
import {
  actorOf,
  type AuditEvent,
  type AuditOutcome,
  leadingResources,
  RESOURCE_BYTES_MAX,
} from "./event.ts";
import type { AuditRule, AuditView, ChangedResource } from "./rule.ts";

export type AuditRules = Readonly<Partial<Record<ApiName | OwnApiName, AuditRule>>>;

export interface AuditingOptions {
  readonly rules: AuditRules;
  readonly logger: Pick<Logger, "audit" | "error">;
  readonly view: () => AuditView;
  /** Whether NOT_CONTROLLER would only redirect a request that arrives now. */
  readonly isStandby?: () => boolean;
  /** Replaces the principal of the connection. */
  readonly principal?: Principal | undefined;
}

/** Resources per outcome. More do not fit in an event. */
const RESOURCES_MAX = 2000;
/** These errors can follow an append that is committed later. */
const UNCERTAIN: ReadonlySet<ErrorName> = new Set([
  "REQUEST_TIMED_OUT",
  "NOT_CONTROLLER",
  "NOT_COORDINATOR",
  "COORDINATOR_NOT_AVAILABLE",
  "UNKNOWN_SERVER_ERROR",
  "KAFKA_STORAGE_ERROR",
]);

export function audited(endpoints: readonly Endpoint[], options: AuditingOptions): Endpoint[] {
  return endpoints.map((endpoint) => {
    const rule = options.rules[endpoint.api.name as ApiName];
    if (rule === undefined || options.logger.audit === undefined) return endpoint;
    return {
      ...endpoint,
      handle: (request, context) =>
        rule.applies?.(request, context) === false || isDryRun(request)
          ? endpoint.handle(request, context)
          : handleAudited({ endpoint, rule, request, context }, options),
    };
  });
}

function isDryRun(request: unknown): boolean {
  return (request as { readonly validateOnly?: boolean }).validateOnly === true;
}

interface AuditedCall {
  readonly endpoint: Endpoint;
  readonly rule: AuditRule;
  readonly request: unknown;
  readonly context: RequestContext;
}

async function handleAudited(call: AuditedCall, options: AuditingOptions): Promise<unknown> {
  const { endpoint, rule, request, context } = call;
  const { connection, clientId, version } = context;
  const { logger, principal = connection.principal } = options;
  const [view, wasStandby] = [options.view(), options.isStandby?.() === true];
  const record = (response: unknown): void => {
    const actor = actorOf({ principal, clientAddress: connection.clientAddress });
    const head = { kind: "change", api: endpoint.api.name, ...actor, clientId } as const;
    try {
      if (rule.isRoutine?.(request, response, context) === true) return;
      const { errorCode = 0 } = response as { readonly errorCode?: number };
      const result = summarize(rule.resources(request, response, view), errorCode);
      const isRedirect = wasStandby && result.error === "NOT_CONTROLLER";
      if (isRedirect && result.outcome !== "partial") return;
      logger.audit?.record({ ...head, details: rule.details?.(request), ...result });
    } catch (error) {
      // The change is made, so the client must still get its response.
      logger.error({ err: error }, `Bug in the audit of ${head.api}: ${reason(error)}`);
      logger.audit?.record({ ...head, outcome: "unknown" });
    }
  };
  try {
    const response = await endpoint.handle(request, context);
    record(response);
    return response;
  } catch (error) {
    const refusal = error instanceof Refusal ? error : new Refusal("UNKNOWN_SERVER_ERROR");
    record(endpoint.refuse(request, refusal, version));
    throw error;
  }
}

/** Lists successes first, so that a client cannot hide a change behind many invalid entries. */
function summarize(
  all: Iterable<ChangedResource>,
  topLevelCode: number,
): Pick<AuditEvent, "outcome" | "error" | "resources" | "omitted"> {
  const lists: Record<"success" | "unknown" | "failure", ChangedResource[]> = {
    success: [],
    unknown: [],
    failure: [],
  };
  let count = 0;
  const errorOf = (one?: ChangedResource) => nameOf(one?.errorCode || topLevelCode);
  for (const resource of all) {
    const list = lists[outcomeOf(errorOf(resource))];
    if (list.length < RESOURCES_MAX) list.push(resource);
    count++;
  }
  const failed = [...lists.unknown, ...lists.failure];
  const error = nameOf(topLevelCode) ?? errorOf(failed[0]);
  // The iterator is lazy, because the values of each resource can be as large as the request.
  const described = [...lists.success, ...failed].values().map((one) => {
    const { type, name, partition, values } = one;
    return { type, name, partition, error: errorOf(one), values: values?.() };
  });
  const resources = leadingResources(described, RESOURCE_BYTES_MAX.file);
  // An empty request needs no permission, so it must be rate limited like a failure.
  if (resources.length === 0 && error === undefined) return { outcome: "failure", error: "EMPTY" };
  const outcome = error !== undefined && lists.success.length > 0 ? "partial" : outcomeOf(error);
  return { outcome, error, resources, omitted: count - resources.length };
}

function nameOf(errorCode: number): ErrorName | undefined {
  return errorCode === 0 ? undefined : errorName(errorCode);
}

function outcomeOf(error: ErrorName | undefined): Exclude<AuditOutcome, "partial"> {
  if (error === undefined) return "success";
  return UNCERTAIN.has(error) ? "unknown" : "failure";
}
