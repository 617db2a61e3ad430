// CreateAcls and DeleteAcls: from brokers that forward them, or from tools that ask the controller
// itself.

import type { Steps } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";
import { AclIndex } from "@odradek/metadata/access/acl_index";
import { hasAuthorizer } from "@odradek/metadata/access/settings";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import {
  CLUSTER,
  type Endpoint,
  endpoint,
  type Hooks,
  type RequestContext,
} from "@odradek/network";
import { CreateAcls } from "@odradek/protocol/messages/create_acls";
import { DeleteAcls } from "@odradek/protocol/messages/delete_acls";
import { Refusal } from "@odradek/protocol/refusal";
import type { Controller } from "../controller.ts";
import { decideCreateAcls } from "../decide/create_acls.ts";
import { decideDeleteAcls, refusedFilter } from "../decide/delete_acls.ts";

export function aclEndpoints(
  controller: Controller,
  hooks: Hooks,
  config: ResolvedConfig,
): Endpoint[] {
  let index = new AclIndex();
  /** The first decision after a failover must index all ACLs. */
  function* indexOf({ acls }: ClusterImage): Steps<AclIndex> {
    if (!index.isNear(acls)) index = yield* AclIndex.build(acls);
    return index;
  }
  const check = (context: RequestContext): void => {
    if (!hooks.authorize(context, "Alter", CLUSTER)) {
      throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
    }
    if (!hasAuthorizer(config)) {
      throw new Refusal("SECURITY_DISABLED", "No Authorizer is configured.");
    }
  };
  return [
    endpoint(CreateAcls, {
      async handle({ creations }, context) {
        check(context);
        const results = await controller.decide(function* (next, given) {
          return yield* decideCreateAcls(next, { creations, index: yield* indexOf(next) }, given);
        });
        return { results };
      },
      refuse: ({ creations }, { code: errorCode, message: errorMessage }) => ({
        results: creations.map(() => ({ errorCode, errorMessage })),
      }),
    }),
    endpoint(DeleteAcls, {
      async handle({ filters }, context) {
        check(context);
        const filterResults = await controller.decide(function* (next) {
          return yield* decideDeleteAcls(next, { filters, index: yield* indexOf(next) });
        });
        return { filterResults };
      },
      refuse: ({ filters }, refusal) => ({
        filterResults: filters.map(() => refusedFilter(refusal)),
      }),
    }),
  ];
}
