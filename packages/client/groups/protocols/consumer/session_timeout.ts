// The session timeout of a consumer group. Heartbeat responses do not include it, but a member that
// is cut off needs it to stop its handlers before the coordinator reassigns their partitions.

import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { RESOURCE_TYPES } from "../../../admin/configs.ts";
import type { Coordinator } from "../../../cluster/coordinator.ts";
import { BrokerRefused } from "../../../refused.ts";

const KEY = "consumer.session.timeout.ms";

/** Undefined if the client may not describe the group's configuration. Throws like a request. */
export async function fetchSessionTimeoutMs(coordinator: Coordinator): Promise<number | undefined> {
  const resource = {
    resourceType: RESOURCE_TYPES.group,
    resourceName: coordinator.key,
    configurationKeys: [KEY],
  };
  try {
    const { results } = await coordinator.ask(DescribeConfigs, { resources: [resource] });
    const timeoutMs = Number(results[0]?.configs.find(({ name }) => name === KEY)?.value);
    return timeoutMs > 0 ? timeoutMs : undefined;
  } catch (error) {
    if (error instanceof BrokerRefused && error.error === "UNSUPPORTED_VERSION") return undefined;
    throw error;
  }
}
