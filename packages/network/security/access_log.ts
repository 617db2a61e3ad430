// The log of what clients were allowed and denied, in the words of `kafka.authorizer.logger`, which
// audit tools read. A request that asks for ten partitions of a topic gets one line.

import { hostText } from "@odradek/base/texts/ip_address";
import { onOneLine } from "@odradek/base/texts/one_line";
import { ACL_OPERATIONS, aclCodeName } from "@odradek/protocol/acls";
import { actorOf, type AuditTrail } from "../audit/event.ts";
import type { ConnectionFacts, Operation, Resource } from "../context.ts";

/** Where the lines go: denials at level info, permissions at level debug. */
export interface AccessLines {
  /** Whether permissions are logged. There are very many. */
  readonly isDebugOn: boolean;
  /** Also receives the denials. */
  readonly audit?: AuditTrail;
  write(level: "info" | "debug", text: string): void;
}

/** The part of a request's context that is logged. */
interface LoggedRequest {
  readonly connection: Pick<ConnectionFacts, "principal" | "clientAddress">;
  readonly api: string;
  readonly clientId?: string | null;
}

interface Access<Decision> {
  readonly context: LoggedRequest;
  readonly operation: Operation;
  readonly resource: Resource;
  readonly decision: Decision;
}

export class AccessLog<Decision extends { readonly isAllowed: boolean }> {
  readonly #lines: AccessLines;
  readonly #ruleText: (decision: Decision) => string;
  /** Accesses of this turn that have the same line, with their number. */
  readonly #waiting = new Map<string, { readonly access: Access<Decision>; count: number }>();
  #context: LoggedRequest | undefined;

  constructor(lines: AccessLines, ruleText: (decision: Decision) => string) {
    this.#lines = lines;
    this.#ruleText = ruleText;
  }

  add(access: Access<Decision>): void {
    if (this.#context !== access.context) this.#write();
    if (this.#waiting.size === 0) queueMicrotask(() => this.#write());
    this.#context = access.context;
    const key = `${access.operation} ${access.resource.type} ${access.resource.name}`;
    const known = this.#waiting.get(key);
    if (known === undefined) this.#waiting.set(key, { access, count: 1 });
    else known.count++;
  }

  #write(): void {
    for (const { access, count } of this.#waiting.values()) {
      const level = access.decision.isAllowed ? "debug" : "info";
      this.#lines.write(level, this.#lineOf(access, count));
      if (!access.decision.isAllowed) this.#auditDenial(access);
    }
    this.#waiting.clear();
  }

  #auditDenial({ context, operation, resource: { type, name } }: Access<Decision>): void {
    const { audit } = this.#lines;
    if (audit?.hasFile !== true) return;
    audit.record({
      kind: "denial",
      api: context.api,
      ...actorOf(context.connection),
      clientId: context.clientId,
      outcome: "failure",
      resources: [{ type, name, values: { operation } }],
    });
  }

  #lineOf({ context, operation, resource, decision }: Access<Decision>, count: number): string {
    const { principal, clientAddress } = context.connection;
    const { type, name } = resource;
    const verdict = decision.isAllowed ? "Allowed" : "Denied";
    return onOneLine(
      `Principal = ${principal.type}:${principal.name} is ${verdict} ` +
        `operation = ${aclCodeName(ACL_OPERATIONS, ACL_OPERATIONS[operation])} ` +
        `from host = ${hostText(clientAddress)} on resource = ${type}:LITERAL:${name} ` +
        `for request = ${context.api} with resourceRefCount = ${count} ` +
        `based on rule ${this.#ruleText(decision)}`,
    );
  }
}
