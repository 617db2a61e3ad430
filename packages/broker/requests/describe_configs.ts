// DescribeConfigs on a broker. `resourceDescriber` builds the results.

import { SENT_BYTES_MAX } from "@odradek/base/texts/size_limits";
import { CONFIG_RESOURCE } from "@odradek/metadata";
import { type BrokerPrincipals, PRINCIPALS_KEY } from "@odradek/metadata/access/principals";
import { superUsersOf } from "@odradek/metadata/access/settings";
import { CONFIG_SOURCES } from "@odradek/metadata/configs/describe";
import { resourceDescriber, undescribed } from "@odradek/metadata/configs/mod";
import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import {
  DescribeConfigs,
  type DescribeConfigsRequest,
} from "@odradek/protocol/messages/describe_configs";
import { usesGroups } from "@odradek/metadata/configs/security/oauth";
import { AUTHENTICATION_KEY } from "@odradek/network/security/sasl/health";
import { mapInSlices } from "../calls/long_lists.ts";
import type { Services } from "./services.ts";

type DescribeConfigsServices = Pick<
  Services,
  | "clock"
  | "image"
  | "hooks"
  | "config"
  | "nodeId"
  | "loggers"
  | "nodePrincipals"
  | "clientAuthentication"
  | "authenticationProblems"
  | "rejectingLimits"
>;

export function describeConfigsEndpoint(services: DescribeConfigsServices): Endpoint {
  return endpoint(DescribeConfigs, {
    async handle(request, context) {
      const key = onlyClusterKey(request);
      if (key === PRINCIPALS_KEY) return { results: [describePrincipals(services, context)] };
      const { nodeId, config, hooks, loggers } = services;
      if (key === AUTHENTICATION_KEY && hooks.allows(context, "DescribeConfigs", CLUSTER)) {
        const problems = services.authenticationProblems?.() ?? [];
        return { results: [computedResult(key, JSON.stringify(problems))] };
      }
      const describe = resourceDescriber(request, {
        nodeId,
        config,
        image: services.image(),
        loggers,
        isAllowed: (type, name) =>
          hooks.authorize(
            context,
            "DescribeConfigs",
            type === "Cluster" ? CLUSTER : { type, name },
          ),
        isVisible: (type, name) =>
          hooks.allows(context, "Describe", { type, name }) &&
          hooks.allows(context, "DescribeConfigs", { type, name }),
        rejections: () =>
          (services.rejectingLimits?.() ?? []).map((limit) => ({ broker: nodeId, limit })),
      });
      return { results: await mapInSlices(services.clock, request.resources, describe) };
    },
    refuse: ({ resources }, refusal) => ({
      results: resources.map((asked) => undescribed(asked, refusal)),
    }),
  });
}

function onlyClusterKey({ resources }: DescribeConfigsRequest): string | undefined {
  const { resourceType, resourceName, configurationKeys: keys } = resources[0] ?? {};
  const isClusterWide = resourceType === CONFIG_RESOURCE.broker && resourceName === "";
  const isAlone = resources.length === 1 && keys?.length === 1;
  return isClusterWide && isAlone ? keys[0] : undefined;
}

/** `super.users` is sensitive, but Alter on the cluster already lets a user grant itself all. */
function describePrincipals(services: DescribeConfigsServices, context: RequestContext) {
  const { config, hooks } = services;
  const { principal, clientAddress } = context.connection;
  const principals = (): BrokerPrincipals => ({
    caller: `${principal.type}:${principal.name}`,
    host: clientAddress,
    superUsers: superUsersOf(config),
    nodes: services.nodePrincipals?.() ?? [],
    authentication: services.clientAuthentication?.(config),
    isOpenWithoutAcls: config.value("allow.everyone.if.no.acl.found"),
    ...(usesGroups(config) && { usesGroups: true, callerGroups: principal.groups }),
  });
  const json = hooks.allows(context, "Alter", CLUSTER) ? JSON.stringify(principals()) : null;
  return computedResult(PRINCIPALS_KEY, json);
}

function computedResult(name: string, json: string | null) {
  const value = json !== null && Buffer.byteLength(json) <= SENT_BYTES_MAX ? json : null;
  const entry = { name, value, readOnly: true, isSensitive: value === null };
  const rest = { configSource: CONFIG_SOURCES.static, synonyms: [], documentation: null };
  const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: "" };
  return { ...resource, errorCode: 0, errorMessage: "", configs: [{ ...entry, ...rest }] };
}
