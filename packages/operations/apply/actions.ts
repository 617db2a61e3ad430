// The changes that `apply` makes: as users see them, and as requests.

import type {
  ConfigChange,
  NewPartitions,
  NewTopic,
  QuotaChange,
  ScramMechanism,
} from "@odradek/client";
import type { AclState, ConfiguredType, DeclaredResource } from "./state.ts";

export interface FieldChange {
  readonly name: string;
  /** Null if the field is not set. Secrets appear as `[hidden]`. */
  readonly from: string | null;
  readonly to: string | null;
}

/** One difference as users see it. It contains no secrets. */
export interface ResourceChange {
  readonly action: "create" | "alter" | "delete";
  readonly kind: ConfiguredType | "user" | "acl" | "quota";
  readonly name: string;
  readonly fields: readonly FieldChange[];
}

export interface PasswordCredential {
  readonly user: string;
  readonly mechanism: ScramMechanism;
  readonly iterations: number;
  readonly password: string;
}

/** The argument of each kind of request. */
export interface Requests {
  readonly createTopic: NewTopic;
  readonly addPartitions: NewPartitions;
  readonly alterConfig: ConfigChange;
  readonly alterQuota: QuotaChange;
  readonly setCredential: PasswordCredential;
  readonly createAcl: AclState;
  readonly deleteTopic: string;
  readonly deleteCredential: Pick<PasswordCredential, "user" | "mechanism">;
  readonly deleteAcl: AclState;
}

export interface ApplyAction {
  readonly change: ResourceChange;
  readonly requests: { readonly [K in keyof Requests]?: readonly Requests[K][] };
  /** The entry of the manifest; undefined for a resource that is pruned. */
  readonly declared?: Pick<DeclaredResource, "origin"> & Partial<DeclaredResource>;
}
