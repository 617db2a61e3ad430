// The ACLs on one name, or on one prefix of names. They are found by principal and host, so that a
// check costs about the same whether there are ten of them or ten thousand.

import {
  hostText,
  type IpNetwork,
  isInNetwork,
  parseIpAddress,
  parseIpNetwork,
} from "@odradek/base/texts/ip_address";
import { ACL_OPERATIONS, ACL_PERMISSIONS, GROUP_PREFIX } from "@odradek/protocol/acls";
import { type AclImage, ANY_HOST, ANY_PRINCIPAL } from "./acls.ts";

/** Who wants to do what, in the terms of ACLs. */
export interface AclAttempt {
  /** A type and a name, such as `User:bob`. */
  readonly principal: string;
  /** The client's IP address, as `hostText` writes it. */
  readonly host: string;
  readonly operation: number;
  /** Such as `Group:sales`. Undefined: no ACL of a group applies. */
  readonly groups?: ReadonlySet<string> | "unknown" | undefined;
}

/** So many ACLs of a resource are kept in a plain list, which takes a tenth of the memory. */
const LISTED_MAX = 16;

export class ResourceAcls {
  #listed: readonly AclImage[] = [];
  /** The ACLs that the list had no capacity for. */
  #byPrincipal: Map<string, PrincipalAcls> | undefined;

  get isEmpty(): boolean {
    return this.#listed.length === 0 && (this.#byPrincipal?.size ?? 0) === 0;
  }

  /** Whether `find` takes a lookup for each group of the principal. */
  get isLarge(): boolean {
    return this.#byPrincipal !== undefined;
  }

  add(acl: AclImage): void {
    if (this.#listed.length < LISTED_MAX) {
      // Unlike push, concat allocates no spare capacity.
      this.#listed = this.#listed.concat(acl);
      return;
    }
    this.#byPrincipal ??= new Map();
    this.#byPrincipal.getOrInsertComputed(acl.principal, () => new PrincipalAcls()).add(acl);
  }

  remove(acl: AclImage): void {
    this.#listed = without(this.#listed, acl);
    const acls = this.#byPrincipal?.get(acl.principal);
    acls?.remove(acl);
    if (acls?.isEmpty === true) this.#byPrincipal?.delete(acl.principal);
  }

  /** Whether there is an ACL with the same principal, host, operation and permission. */
  has(acl: Omit<AclImage, "id">): boolean {
    const isSame = (one: AclImage): boolean =>
      one.principal === acl.principal &&
      one.host === acl.host &&
      one.operation === acl.operation &&
      one.permissionType === acl.permissionType;
    if (this.#listed.some(isSame)) return true;
    return this.#byPrincipal?.get(acl.principal)?.near(hostText(acl.host)).some(isSame) ?? false;
  }

  /** The ACL that decides an attempt; undefined if none applies. */
  find(attempt: AclAttempt): AclImage | undefined {
    const found = strongest(this.#listed, attempt);
    if (this.#byPrincipal === undefined) return found;
    const own = this.#byPrincipal.get(attempt.principal)?.find(attempt);
    const anyone = this.#byPrincipal.get(ANY_PRINCIPAL)?.find(attempt);
    let rule = stronger(found, stronger(own, anyone));
    const { groups } = attempt;
    if (groups === undefined) return rule;
    for (const principal of groups === "unknown" ? this.#byPrincipal.keys() : groups) {
      rule = stronger(rule, this.#byPrincipal.get(principal)?.find(attempt));
    }
    return rule;
  }

  *[Symbol.iterator](): Generator<AclImage> {
    yield* this.#listed;
    for (const acls of this.#byPrincipal?.values() ?? []) yield* acls;
  }
}

class PrincipalAcls {
  /** The ACLs for all hosts, and those for networks. */
  #broad: readonly AclImage[] = [];
  #byHost: Map<string, readonly AclImage[]> | undefined;

  get isEmpty(): boolean {
    return this.#broad.length === 0 && (this.#byHost?.size ?? 0) === 0;
  }

  add(acl: AclImage): void {
    const host = hostsOf(acl);
    if (typeof host !== "string" || host === ANY_HOST) {
      this.#broad = this.#broad.concat(acl);
      return;
    }
    this.#byHost ??= new Map();
    this.#byHost.set(host, (this.#byHost.get(host) ?? []).concat(acl));
  }

  remove(acl: AclImage): void {
    this.#broad = without(this.#broad, acl);
    const host = hostText(acl.host);
    const left = without(this.#byHost?.get(host) ?? [], acl);
    if (left.length === 0) this.#byHost?.delete(host);
    else this.#byHost?.set(host, left);
  }

  /** The ACLs that may cover a host. */
  near(host: string): readonly AclImage[] {
    return this.#byHost?.get(host)?.concat(this.#broad) ?? this.#broad;
  }

  find(attempt: AclAttempt): AclImage | undefined {
    return strongest(this.near(attempt.host), attempt);
  }

  *[Symbol.iterator](): Generator<AclImage> {
    yield* this.#broad;
    for (const acls of this.#byHost?.values() ?? []) yield* acls;
  }
}

function without(acls: readonly AclImage[], acl: AclImage): readonly AclImage[] {
  const at = acls.indexOf(acl);
  return at < 0 ? acls : acls.toSpliced(at, 1);
}

const parsedHosts = new WeakMap<AclImage, string | IpNetwork>();

/** The network that an ACL covers, or its host as `hostText` writes it. */
function hostsOf(acl: AclImage): string | IpNetwork {
  if (acl.host === ANY_HOST) return ANY_HOST;
  let hosts = parsedHosts.get(acl);
  if (hosts === undefined) {
    hosts = parseIpNetwork(acl.host) ?? hostText(acl.host);
    parsedHosts.set(acl, hosts);
  }
  return hosts;
}

function strongest(acls: readonly AclImage[], attempt: AclAttempt): AclImage | undefined {
  const { principal, host, operation, groups } = attempt;
  let found: AclImage | undefined;
  let address: ReturnType<typeof parseIpAddress>;
  for (const acl of acls) {
    if (acl.principal !== principal && acl.principal !== ANY_PRINCIPAL) {
      if (groups === undefined) continue;
      if (!(groups === "unknown" ? isGroupDenial(acl) : groups.has(acl.principal))) continue;
    }
    if (!isAbout(acl, operation)) continue;
    const hosts = hostsOf(acl);
    if (typeof hosts === "string") {
      if (hosts === ANY_HOST || hosts === host) found = stronger(found, acl);
      continue;
    }
    address ??= parseIpAddress(host);
    if (address !== undefined && isInNetwork(hosts, address)) found = stronger(found, acl);
  }
  return found;
}

/** A denial is stronger than any permission. */
export function stronger(
  one: AclImage | undefined,
  other: AclImage | undefined,
): AclImage | undefined {
  return one === undefined || (other !== undefined && isDenial(other)) ? other : one;
}

/** A permission that this release does not know is taken for a denial. */
export function isDenial({ permissionType }: AclImage): boolean {
  return permissionType !== ACL_PERMISSIONS.Allow;
}

export function isGroupDenial(acl: AclImage): boolean {
  return isDenial(acl) && acl.principal.startsWith(GROUP_PREFIX);
}

/** Operations that may only be carried out by those who also may describe the resource. */
const IMPLY_DESCRIBE: ReadonlySet<number> = new Set([
  ACL_OPERATIONS.Read,
  ACL_OPERATIONS.Write,
  ACL_OPERATIONS.Delete,
  ACL_OPERATIONS.Alter,
]);

/** Whether an ACL decides about an operation. Permissions imply others; denials do not. */
export function isAbout(acl: AclImage, operation: number): boolean {
  if (acl.operation === operation || acl.operation === ACL_OPERATIONS.All) return true;
  if (isDenial(acl)) return false;
  if (operation === ACL_OPERATIONS.Describe) return IMPLY_DESCRIBE.has(acl.operation);
  return (
    operation === ACL_OPERATIONS.DescribeConfigs && acl.operation === ACL_OPERATIONS.AlterConfigs
  );
}
