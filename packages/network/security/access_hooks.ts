// Asks an authorizer before handlers do what a request wants, and logs what it says.

import {
  type Hooks,
  type Operation,
  type Principal,
  type RequestContext,
  type Resource,
  THIS_BROKER,
} from "../context.ts";
import type { ThreadCounters } from "../counters/thread_counters.ts";
import { AccessLog, type AccessLines } from "./access_log.ts";

interface AccessRequest {
  readonly principal: Principal;
  /** The client's IP address. */
  readonly host: string;
  readonly operation: Operation;
}

/** Authorizes operations. Its methods throw Refusal until it has loaded its ACLs. */
export interface Authorizer<Decision extends { readonly isAllowed: boolean }> {
  decide(question: AccessRequest & { readonly resource: Resource }): Decision;
  /** Whether the operation is allowed on at least one resource of a type. */
  decideForSome(question: AccessRequest & { readonly type: Resource["type"] }): boolean;
  /** Changes whenever its decisions may have changed. */
  revision(): number;
  /** The reason of a decision, for the log. */
  ruleText(decision: Decision): string;
}

/** Where denied operations are logged and counted. */
export interface AccessRecords {
  /** Absent: nothing is logged. */
  readonly lines?: AccessLines | undefined;
  /** Absent: nothing is counted. */
  readonly counters?: Pick<ThreadCounters, "denied"> | undefined;
}

const SILENT: AccessLines = { isDebugOn: false, write: () => undefined };

/** The hooks of a node with an authorizer. */
export function accessHooks<Decision extends { readonly isAllowed: boolean }>(
  authorizer: Authorizer<Decision>,
  { lines = SILENT, counters }: AccessRecords,
): Hooks {
  const log = new AccessLog(lines, (decision: Decision) => authorizer.ruleText(decision));
  const decide = (context: RequestContext, operation: Operation, resource: Resource): Decision => {
    const { principal, clientAddress: host } = context.connection;
    return authorizer.decide({ principal, host, operation, resource });
  };
  return {
    authorize(context, operation, resource) {
      if (isThisBroker(context)) return true;
      const decision = decide(context, operation, resource);
      if (!decision.isAllowed) counters?.denied();
      if (!decision.isAllowed || lines.isDebugOn) {
        log.add({ context, operation, resource, decision });
      }
      return decision.isAllowed;
    },
    allows: (context, operation, resource) =>
      isThisBroker(context) || decide(context, operation, resource).isAllowed,
    allowsSome: (context, operation, type) =>
      isThisBroker(context) || authorizer.decideForSome({ ...requestOf(context), operation, type }),
    revision: () => authorizer.revision(),
  };
}

/**
 * A broker's requests to itself are neither denied nor filtered. It would take a transaction that
 * is missing from its own ListTransactions response for a hanging one.
 */
function isThisBroker({ connection }: RequestContext): boolean {
  return connection.principal === THIS_BROKER;
}

function requestOf({ connection }: RequestContext) {
  return { principal: connection.principal, host: connection.clientAddress };
}
