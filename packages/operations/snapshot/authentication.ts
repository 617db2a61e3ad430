// Reads whether the listeners of a broker's node can authenticate clients.

import type { Cluster } from "@odradek/client";
import { throwIfRefused } from "@odradek/client/refused";
import { CONFIG_RESOURCE } from "@odradek/metadata/image";
import {
  AUTHENTICATION_KEY,
  type AuthenticationProblem,
} from "@odradek/network/security/sasl/health";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";

export interface BrokerAuthenticationProblem extends AuthenticationProblem {
  readonly broker: number;
}

/** Needs DescribeConfigs on the cluster. Kafka reports no problem. */
export async function readAuthenticationProblems(
  cluster: Cluster,
  broker: number,
): Promise<BrokerAuthenticationProblem[]> {
  const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: "" };
  const resources = [{ ...resource, configurationKeys: [AUTHENTICATION_KEY] }];
  const [result] = (await cluster.ask({ node: broker }, DescribeConfigs, { resources })).results;
  throwIfRefused(result?.errorCode ?? 0, result?.errorMessage);
  const json = result?.configs.find(({ name }) => name === AUTHENTICATION_KEY)?.value ?? "[]";
  return (JSON.parse(json) as AuthenticationProblem[]).map((one) => ({ ...one, broker }));
}
