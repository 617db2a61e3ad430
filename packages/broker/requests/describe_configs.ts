// DescribeConfigs on a broker. `resourceDescriber` builds the results.

import { resourceDescriber, undescribed } from "@odradek/metadata/configs/mod";
import { CLUSTER, type Endpoint, endpoint } from "@odradek/network";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { mapInSlices } from "./long_lists.ts";
import type { Services } from "./services.ts";

type DescribeConfigsServices = Pick<
  Services,
  "clock" | "image" | "hooks" | "config" | "nodeId" | "loggers"
>;

export function describeConfigsEndpoint(services: DescribeConfigsServices): Endpoint {
  return endpoint(DescribeConfigs, {
    async handle(request, context) {
      const { nodeId, config, hooks, loggers } = services;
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
      });
      return { results: await mapInSlices(services.clock, request.resources, describe) };
    },
    refuse: ({ resources }, refusal) => ({
      results: resources.map((asked) => undescribed(asked, refusal)),
    }),
  });
}
