// Maps the registry's resources to Kafka's, so that the cluster's ACLs apply. The subjects `t-key`
// and `t-value` are the topic `t`, any other subject is the topic of its name, and the settings of
// a context belong to the cluster.

import type { AppAccess, Caller } from "@odradek/http";
import { CLUSTER, type Operation, type Resource } from "@odradek/network";
import { RegistryError } from "../errors.ts";
import type { SubjectVersion } from "../model/schema.ts";
import { isContextScope } from "../model/subject.ts";
import type { RegistryState } from "../state/state.ts";

export type RegistryAccess = Pick<AppAccess, "authenticate" | "authorize" | "allows">;

export class Permissions {
  readonly #access: RegistryAccess;
  readonly #caller: Caller;

  constructor(access: RegistryAccess, caller: Caller) {
    this.#access = access;
    this.#caller = caller;
  }

  /** Like `require`, for filtering lists: it does not log. */
  allows(operation: Operation, scope: string): boolean {
    const resource = resourceOf(scope);
    const allows = (one: Operation): boolean => this.#access.allows(this.#caller, one, resource);
    // A producer has only Write on its topic, and must be able to read the topic's schemas.
    return allows(operation) || (operation === "Read" && allows("Write"));
  }

  /** Throws RegistryError, and logs the denial. */
  require(operation: Operation, scope: string): void {
    const resource = resourceOf(scope);
    const needed = operation === "Read" && this.allows("Write", scope) ? "Write" : operation;
    if (this.#access.authorize(this.#caller, needed, resource)) return;
    const { type, name } = this.#caller.principal;
    const what = resource === CLUSTER ? "the cluster" : `topic '${resource.name}'`;
    throw new RegistryError("FORBIDDEN", `${type}:${name} needs ${operation} on ${what}`);
  }

  /**
   * Whether the caller may read a version, or one that refers to it. A client cannot use a topic's
   * schema without the references, and their subjects are named after files or types, not topics.
   */
  allowsVersion(state: RegistryState, entry: SubjectVersion | undefined): boolean {
    const reached = new Set(entry === undefined ? [] : [entry]);
    for (const one of reached) {
      if (this.allows("Read", one.subject)) return true;
      for (const referrer of state.referrers(one)) reached.add(referrer);
    }
    return false;
  }

  /** The first of some versions that the caller may read. The error does not name a subject. */
  firstReadable<T extends { readonly subject: string }>(entries: Iterable<T>): T | undefined {
    let denied: T | undefined;
    for (const entry of entries) {
      if (this.allows("Read", entry.subject)) return entry;
      denied ??= entry;
    }
    if (denied === undefined) return undefined;
    this.#access.authorize(this.#caller, "Read", resourceOf(denied.subject));
    const { type, name } = this.#caller.principal;
    throw new RegistryError("FORBIDDEN", `${type}:${name} needs Read on a subject of this schema`);
  }
}

function resourceOf(scope: string): Resource {
  if (isContextScope(scope)) return CLUSTER;
  return { type: "Topic", name: scope.replace(/(?<=.)-(key|value)$/, "") };
}
