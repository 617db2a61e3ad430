// Finds the ACLs that cover a resource. Follows the image at a cost that depends on what has
// changed, not on how many ACLs there are.

import { type Steps, WorkMeter } from "@odradek/base/steps";
import { ACL_PATTERN_TYPES } from "@odradek/protocol/acls";
import { PersistentMap } from "../persistent_map.ts";
import { type AclImage, ANY_NAME } from "./acls.ts";
import { PrefixTree } from "./prefix_tree.ts";
import { isGroupDenial, ResourceAcls } from "./resource_acls.ts";

/** The ACLs on resources of one type. */
interface TypeAcls {
  readonly names: Map<string, ResourceAcls>;
  readonly prefixes: PrefixTree<ResourceAcls>;
}

/** `follow` applies so many changes in about 20 ms. It is also the size of the largest batch. */
const NEAR_CHANGES_MAX = 10_000;
/** The number of ACLs from which `isNear` estimates how many were replaced. */
const SAMPLE_SIZE = 16;
/** The work of indexing one ACL, for `WorkMeter`. */
const ADD_UNITS = 12;

export class AclIndex {
  #acls = PersistentMap.empty<AclImage>();
  readonly #byType = new Map<number, TypeAcls>();
  /** Another number after each change. */
  revision = 0;
  readonly #byPrincipal = new Map<string, Set<AclImage>>();
  readonly #groupDenials = new Set<AclImage>();

  /** Builds the index of many ACLs in steps. */
  static *build(acls: PersistentMap<AclImage>): Steps<AclIndex> {
    const index = new AclIndex();
    const meter = new WorkMeter();
    for (const [, acl] of acls) {
      index.#add(acl);
      if (meter.isDue(ADD_UNITS)) yield;
    }
    index.#acls = acls;
    return index;
  }

  /** Estimates whether `follow` is fast. After a snapshot is loaded, every ACL is a new object. */
  isNear(acls: PersistentMap<AclImage>): boolean {
    const known = this.#acls;
    if (acls === known || acls.size + known.size <= NEAR_CHANGES_MAX) return true;
    if (Math.abs(acls.size - known.size) > NEAR_CHANGES_MAX) return false;
    const sample = acls[Symbol.iterator]().take(SAMPLE_SIZE);
    return sample.some(([id, acl]) => known.get(id) === acl);
  }

  /** Brings the index to another version of `ClusterImage.acls`. */
  follow(acls: PersistentMap<AclImage>): void {
    if (acls === this.#acls) return;
    if (this.#acls.size === 0) for (const [, acl] of acls) this.#add(acl);
    else {
      for (const id of acls.changedKeys(this.#acls)) {
        const [before, after] = [this.#acls.get(id), acls.get(id)];
        if (before !== undefined) this.#remove(before);
        if (after !== undefined) this.#add(after);
      }
    }
    this.#acls = acls;
    this.revision++;
  }

  /** The ACLs whose resource is this name, a prefix of it, or `*`. */
  covering(resourceType: number, name: string): ResourceAcls[] {
    const ofType = this.#byType.get(resourceType);
    if (ofType === undefined) return [];
    const found = ofType.prefixes.along(name);
    const exact = ofType.names.get(name);
    if (exact !== undefined) found.push(exact);
    const all = name === ANY_NAME ? undefined : ofType.names.get(ANY_NAME);
    if (all !== undefined) found.push(all);
    return found;
  }

  /** The ACLs that cover this name as a resource of any type. */
  *coveringAny(name: string): Generator<AclImage> {
    for (const type of this.#byType.keys())
      for (const acls of this.covering(type, name)) yield* acls;
  }

  /** Whether there is an ACL with the same content. */
  has(acl: Omit<AclImage, "id">): boolean {
    const ofType = this.#byType.get(acl.resourceType);
    const acls = ofType && patternsOf(ofType, acl).get(acl.resourceName);
    return acls?.has(acl) ?? false;
  }

  /** The ACLs that name a principal, such as `User:bob` or `User:*`. */
  ofPrincipal(principal: string): Iterable<AclImage> {
    return this.#byPrincipal.get(principal) ?? [];
  }

  /** The Deny ACLs of all `Group:` principals. */
  get groupDenials(): Iterable<AclImage> {
    return this.#groupDenials;
  }

  #add(acl: AclImage): void {
    if (isGroupDenial(acl)) this.#groupDenials.add(acl);
    const { resourceType, resourceName: name, principal } = acl;
    this.#byPrincipal.getOrInsertComputed(principal, () => new Set()).add(acl);
    const ofType = this.#byType.getOrInsertComputed(resourceType, () => ({
      names: new Map(),
      prefixes: new PrefixTree(),
    }));
    const patterns = patternsOf(ofType, acl);
    const acls = patterns.get(name) ?? new ResourceAcls();
    acls.add(acl);
    patterns.set(name, acls);
  }

  #remove(acl: AclImage): void {
    this.#groupDenials.delete(acl);
    const { resourceType, resourceName: name, principal } = acl;
    const own = this.#byPrincipal.get(principal);
    own?.delete(acl);
    if (own?.size === 0) this.#byPrincipal.delete(principal);
    const ofType = this.#byType.get(resourceType);
    if (ofType === undefined) return;
    const patterns = patternsOf(ofType, acl);
    const acls = patterns.get(name);
    acls?.remove(acl);
    if (acls?.isEmpty === true) patterns.delete(name);
  }
}

function patternsOf({ names, prefixes }: TypeAcls, { patternType }: Pick<AclImage, "patternType">) {
  return patternType === ACL_PATTERN_TYPES.Literal ? names : prefixes;
}
