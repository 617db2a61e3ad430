// DescribeAcls: a broker answers it from its own image; the controller creates and deletes ACLs.

import { describeAcls } from "@odradek/metadata/access/describe_acls";
import { hasAuthorizer } from "@odradek/metadata/access/settings";
import { CLUSTER, type Endpoint, endpoint } from "@odradek/network";
import { runSliced } from "@odradek/network/answers/sliced_work";
import { errors } from "@odradek/protocol/errors";
import { DescribeAcls } from "@odradek/protocol/messages/describe_acls";
import { Refusal } from "@odradek/protocol/refusal";
import type { Services } from "./services.ts";

export function describeAclsEndpoint(
  services: Pick<Services, "image" | "hooks" | "config" | "clock" | "aclIndex">,
): Endpoint {
  return endpoint(DescribeAcls, {
    async handle(filter, context) {
      if (!services.hooks.authorize(context, "Describe", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      if (!hasAuthorizer(services.config)) {
        throw new Refusal("SECURITY_DISABLED", "No Authorizer is configured on the broker");
      }
      const steps = describeAcls(services.image(), filter, services.aclIndex?.());
      const resources = await runSliced(services.clock, steps, context);
      return { errorCode: errors.NONE.code, errorMessage: null, resources };
    },
    refuse: (_, { code: errorCode, message: errorMessage }) => ({
      errorCode,
      errorMessage,
      resources: [],
    }),
  });
}
