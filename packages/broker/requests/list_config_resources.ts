// ListConfigResources: what has a configuration, by kind (KIP-1142). Version 0 knows only
// subscriptions of client metrics.

import { forEachInSteps, type Steps } from "@odradek/base/steps";
import { type ClusterImage, CONFIG_RESOURCE } from "@odradek/metadata";
import { LOGGER_RESOURCE } from "@odradek/metadata/configs/mod";
import { CLUSTER, type Endpoint, endpoint } from "@odradek/network";
import { runSliced } from "@odradek/network/answers/sliced_work";
import { errors } from "@odradek/protocol/errors";
import { ListConfigResources } from "@odradek/protocol/messages/list_config_resources";
import { Refusal } from "@odradek/protocol/refusal";
import type { Services } from "./services.ts";

type ListConfigResourcesServices = Pick<Services, "image" | "hooks" | "clock">;

const KINDS: readonly number[] = [...Object.values(CONFIG_RESOURCE), LOGGER_RESOURCE];
const ALL_KINDS_SINCE = 1;

export function listConfigResourcesEndpoint(services: ListConfigResourcesServices): Endpoint {
  return endpoint(ListConfigResources, {
    async handle({ resourceTypes }, context) {
      if (!services.hooks.authorize(context, "DescribeConfigs", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      const isOld = context.version < ALL_KINDS_SINCE;
      const asked = isOld ? [CONFIG_RESOURCE.clientMetrics] : [...resourceTypes];
      const kinds = new Set(asked.length === 0 ? KINDS : asked);
      const unknown = [...kinds].find((kind) => !KINDS.includes(kind));
      if (unknown !== undefined) {
        throw new Refusal("UNSUPPORTED_VERSION", `Unsupported resource type ${unknown}`);
      }
      const steps = resourcesOf(services.image(), kinds);
      const configResources = await runSliced(services.clock, steps, context);
      return { errorCode: errors.NONE.code, configResources };
    },
    refuse: (_, { code: errorCode }) => ({ errorCode, configResources: [] }),
  });
}

interface ConfigResource {
  readonly resourceName: string;
  readonly resourceType: number;
}

function* resourcesOf(image: ClusterImage, kinds: Iterable<number>): Steps<ConfigResource[]> {
  const resources: ConfigResource[] = [];
  for (const resourceType of kinds) {
    yield* forEachInSteps(namesOf(image, resourceType), (resourceName) => {
      if (resourceName !== undefined) resources.push({ resourceName, resourceType });
    });
  }
  return resources;
}

/**
 * Topics and brokers exist even without configs; other resources only with them. Yields undefined
 * for the configs of another kind, so that the caller can pause.
 */
function* namesOf(image: ClusterImage, kind: number): Generator<string | undefined> {
  if (kind === CONFIG_RESOURCE.topic) for (const [name] of image.topicIds) yield name;
  else if (kind === CONFIG_RESOURCE.broker || kind === LOGGER_RESOURCE) {
    for (const id of image.brokers.keys()) yield String(id);
  } else {
    const prefix = `${kind} `;
    for (const [key] of image.configs) {
      yield key.startsWith(prefix) ? key.slice(prefix.length) : undefined;
    }
  }
}
