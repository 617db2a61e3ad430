// ACLs are removed by filters. A filter that matches none is no error.

import { mapInSteps } from "@odradek/base/steps";
import type { AclImage, ClusterImage } from "@odradek/metadata";
import { type AclQuery, checkAclQuery, matchesAcl } from "@odradek/metadata/access/acl_query";
import type { AclIndex } from "@odradek/metadata/access/acl_index";
import { ACL_PATTERN_TYPES } from "@odradek/protocol/acls";
import { errors } from "@odradek/protocol/errors";
import type { DeleteAclsResponse } from "@odradek/protocol/messages/delete_acls";
import { Refusal } from "@odradek/protocol/refusal";
import type { Uuid } from "@odradek/base";
import { BATCH_RECORDS_MAX, type SlicedDecision } from "./decision.ts";

type Answer = DeleteAclsResponse["filterResults"][number];

export interface DeleteAclsCommand {
  readonly filters: readonly AclQuery[];
  /** Finds ACLs of the image. The decision brings it to the newest one. */
  readonly index: AclIndex;
}

/** Broad filters multiply the work and the response by the number of ACLs. */
const COMPARISONS_MAX = 20_000_000;
const MATCHES_MAX = 10 * BATCH_RECORDS_MAX;
/** From this many filters on, indexing all ACLs by resource name is worth its cost. */
const INDEXED_FILTERS_MIN = 100;
/** For a resource with more, the ACLs of the principal are probably the shorter list. */
const FEW_ACLS = 400;

export function* decideDeleteAcls(
  next: ClusterImage,
  { filters, index }: DeleteAclsCommand,
): SlicedDecision<readonly Answer[]> {
  index.follow(next.acls);
  const removed = new Set<Uuid>();
  const byName =
    filters.length < INDEXED_FILTERS_MIN
      ? undefined
      : Map.groupBy(next.acls.values(), ({ resourceName }) => resourceName);
  const candidatesOf = (filter: AclQuery): AclImage[] => {
    const { principalFilter: principal, resourceNameFilter: name } = filter;
    const isExact = name !== null && filter.patternTypeFilter !== ACL_PATTERN_TYPES.Match;
    const named = byName !== undefined && isExact ? (byName.get(name) ?? []) : undefined;
    if (principal === null) return named ?? [...next.acls.values()];
    return named && named.length <= FEW_ACLS ? named : [...index.ofPrincipal(principal)];
  };
  let [comparisons, matches] = [0, 0];
  const reply = yield* mapInSteps(filters, (filter): Answer => {
    if (comparisons > COMPARISONS_MAX || matches > MATCHES_MAX) {
      const what = `The ${filters.length} filters cover too many ACLs`;
      throw new Refusal("INVALID_REQUEST", `${what}; send fewer or more specific filters`);
    }
    try {
      checkAclQuery(filter);
      const candidates = candidatesOf(filter);
      const matching = candidates.filter((acl) => matchesAcl(filter, acl));
      comparisons += candidates.length;
      matches += matching.length;
      for (const { id } of matching) removed.add(id);
      const matchingAcls = matching.map(answerOf);
      return { errorCode: errors.NONE.code, errorMessage: null, matchingAcls };
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return refusedFilter(error);
    }
  });
  if (removed.size > BATCH_RECORDS_MAX) {
    // Half of them would leave permissions without the denials that limit them.
    const why = `Cannot remove more than ${BATCH_RECORDS_MAX} acls in a single delete operation.`;
    throw new Refusal("INVALID_REQUEST", why);
  }
  const records = [...removed].map((id) => {
    return { type: "RemoveAccessControlEntryRecord", id } as const;
  });
  return { records, reply };
}

export function refusedFilter({ code, message }: Refusal): Answer {
  return { errorCode: code, errorMessage: message, matchingAcls: [] };
}

function answerOf({ id: _, ...acl }: AclImage): Answer["matchingAcls"][number] {
  return { errorCode: errors.NONE.code, errorMessage: null, ...acl };
}
