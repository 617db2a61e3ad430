// DescribeAcls on a controller, for tools that know no broker (KIP-919).

import type { Clock } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import { describeAcls } from "@odradek/metadata/access/describe_acls";
import { hasAuthorizer } from "@odradek/metadata/access/settings";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { CLUSTER, type Endpoint, endpoint, type Hooks } from "@odradek/network";
import { runSliced } from "@odradek/network/answers/sliced_work";
import { errors } from "@odradek/protocol/errors";
import { DescribeAcls } from "@odradek/protocol/messages/describe_acls";
import { Refusal } from "@odradek/protocol/refusal";

export function describeAclsEndpoint(
  { config, clock }: { readonly config: ResolvedConfig; readonly clock: Clock },
  { image }: { readonly image: () => ClusterImage },
  hooks: Hooks,
): Endpoint {
  return endpoint(DescribeAcls, {
    async handle(filter, context) {
      if (!hooks.authorize(context, "Describe", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      if (!hasAuthorizer(config)) {
        throw new Refusal("SECURITY_DISABLED", "No Authorizer is configured on the broker");
      }
      const resources = await runSliced(clock, describeAcls(image(), filter), context);
      return { errorCode: errors.NONE.code, errorMessage: null, resources };
    },
    refuse: (_, { code: errorCode, message: errorMessage }) => ({
      errorCode,
      errorMessage,
      resources: [],
    }),
  });
}
