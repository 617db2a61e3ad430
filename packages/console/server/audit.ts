// The audit event of a call. Brokers audit the resulting Kafka requests too, but they see this
// node's address: only this event has the browser's.

import { HttpError } from "@odradek/http";
import { actorOf, type AuditEvent } from "@odradek/network/audit/event";
import type { ApiRoute, RouteContext } from "./route.ts";

interface CompletedCall {
  readonly call: string;
  readonly input: unknown;
  readonly context: RouteContext;
  /** The browser's address. */
  readonly address: string;
  readonly output: unknown;
  /** Undefined: the call has succeeded. */
  readonly failure: unknown;
}

const TYPES = { "topic": "Topic", "group": "Group", "transactional-id": "TransactionalId" };

/** Undefined: the route neither changes nor exports anything. */
export function auditEventOf(
  route: ApiRoute<unknown, unknown>,
  { call, input, context, address, output, failure }: CompletedCall,
): AuditEvent | undefined {
  const change = route.change?.(input, context);
  const details = change === undefined ? route.exported?.(input, output) : { change };
  if (details === undefined) return undefined;
  const status = failure instanceof HttpError ? failure.status : 500;
  const mayHaveChanged = change !== undefined && status >= 500;
  const named = (route.needs?.(input) ?? []).flatMap((acl) =>
    acl[1] === "cluster" ? [] : [{ type: TYPES[acl[1]], name: acl[2] }],
  );
  return {
    kind: change === undefined ? "export" : "change",
    api: `console ${call}`,
    ...actorOf({ principal: context.session.identity.principal, clientAddress: address }),
    ...(failure === undefined
      ? { outcome: "success" }
      : { outcome: mayHaveChanged ? "unknown" : "failure", error: String(status) }),
    details,
    resources: route.changed?.(input, context) ?? [
      ...new Map(named.map((one) => [`${one.type} ${one.name}`, one])).values(),
    ],
  };
}
