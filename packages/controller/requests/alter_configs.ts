// AlterConfigs and IncrementalAlterConfigs: from brokers that hand them on, or from tools that ask
// the controller itself.

import {
  CLUSTER,
  type Endpoint,
  endpoint,
  type Hooks,
  type RequestContext,
} from "@odradek/network";
import { CONFIG_RESOURCE } from "@odradek/metadata";
import { alterLoggers, LOGGER_RESOURCE, type Loggers } from "@odradek/metadata/configs/mod";
import { errors } from "@odradek/protocol/errors";
import { AlterConfigs } from "@odradek/protocol/messages/alter_configs";
import {
  IncrementalAlterConfigs,
  type IncrementalAlterConfigsRequest,
} from "@odradek/protocol/messages/incremental_alter_configs";
import { Refusal } from "@odradek/protocol/refusal";
import type { Controller } from "../controller.ts";
import {
  type AlterConfigsCommand,
  type AlterConfigsReply,
  type AlteredResource,
  decideAlterConfigs,
  refusedResource,
} from "../decide/alter_configs.ts";
import { isOwnOfNode } from "./of_nodes.ts";
import { type ActiveNode, withOthersTlsCheck } from "./others_tls.ts";
import { type TlsNode, withTlsCheck } from "./own_tls.ts";

export interface AlteringNode extends TlsNode, ActiveNode {
  /** Whether the requests come from brokers, which have validated their TLS settings and paths. */
  readonly isForwarded?: boolean;
}

export interface LoggingNode extends AlteringNode {
  readonly loggers: Loggers;
}

export function alterConfigsEndpoint(
  controller: Controller,
  hooks: Hooks,
  node: AlteringNode,
): Endpoint {
  return endpoint(AlterConfigs, {
    handle: async ({ resources, validateOnly }, context) => ({
      responses: await alter({ controller, hooks, context }, node, {
        resources,
        validateOnly,
        isReplacement: true,
        refusalOf: unauthorized(hooks, context),
      }),
    }),
    refuse: ({ resources }, refusal) => ({
      responses: resources.map((resource) => refusedResource(resource, refusal)),
    }),
  });
}

/** Loggers are the node's own: nothing of them is decided. */
export function incrementalAlterConfigsEndpoint(
  controller: Controller,
  hooks: Hooks,
  node: LoggingNode,
): Endpoint {
  return endpoint(IncrementalAlterConfigs, {
    async handle({ resources, validateOnly }, context) {
      const refusalOf = unauthorized(hooks, context);
      const { own = [], rest = [] } = Object.groupBy(
        resources,
        ({ resourceType }) => resourceType === LOGGER_RESOURCE ? "own" : "rest",
      );
      const told = own.map((one) => loggersAltered(node, one, { validateOnly, refusalOf }));
      const command = { resources: rest, validateOnly, isReplacement: false, refusalOf };
      const served = { controller, hooks, context };
      const decided = rest.length === 0 ? [] : await alter(served, node, command);
      return { responses: [...told, ...decided] };
    },
    refuse: ({ resources }, refusal) => ({
      responses: resources.map((resource) => refusedResource(resource, refusal)),
    }),
  });
}

type Altered = IncrementalAlterConfigsRequest["resources"][number];

function loggersAltered(
  { loggers, nodeId }: LoggingNode,
  resource: Altered,
  { validateOnly, refusalOf }: Pick<AlterConfigsCommand, "validateOnly" | "refusalOf">,
): AlterConfigsReply {
  const { resourceType, resourceName } = resource;
  try {
    const refusal = refusalOf(resource);
    if (refusal !== undefined) throw refusal;
    alterLoggers(loggers, resource, { nodeId, validateOnly });
    return { errorCode: errors.NONE.code, errorMessage: null, resourceType, resourceName };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return refusedResource(resource, error);
  }
}

interface Served {
  readonly controller: Controller;
  readonly hooks: Hooks;
  readonly context: RequestContext;
}

async function alter(
  { controller, hooks, context }: Served,
  node: AlteringNode,
  requested: AlterConfigsCommand,
): Promise<readonly AlterConfigsReply[]> {
  const { isActive, image } = controller;
  if (!isActive && requested.validateOnly && hooks.allows(context, "ClusterAction", CLUSTER)) {
    // The active controller has authorized the client, and needs this node's validation.
    const checked = await withTlsCheck({ ...requested, refusalOf: () => undefined }, node);
    const [refusal] = checked.resources.flatMap((one) => checked.refusalOf(one) ?? []);
    throw refusal ?? new Refusal("NOT_CONTROLLER");
  }
  const { isForwarded = false } = node;
  const own = await withTlsCheck({ ...requested, isForwarded }, node);
  const command = isActive && !isForwarded ? await withOthersTlsCheck(own, node, image) : own;
  return await controller.decide((next, given) => decideAlterConfigs(next, command, given));
}

function unauthorized(hooks: Hooks, context: RequestContext): AlterConfigsCommand["refusalOf"] {
  return ({ resourceType, resourceName: name, configs }) => {
    if (resourceType === CONFIG_RESOURCE.topic) {
      const isAllowed =
        isOwnOfNode(hooks, context, [name]) ||
        hooks.authorize(context, "AlterConfigs", { type: "Topic", name });
      return isAllowed ? undefined : new Refusal("TOPIC_AUTHORIZATION_FAILED");
    }
    if (resourceType === CONFIG_RESOURCE.group) {
      const isAllowed = hooks.authorize(context, "AlterConfigs", { type: "Group", name });
      if (!isAllowed) return new Refusal("GROUP_AUTHORIZATION_FAILED");
      return deadLetterDenial(hooks, context, configs);
    }
    const isAllowed = hooks.authorize(context, "AlterConfigs", CLUSTER);
    return isAllowed ? undefined : new Refusal("CLUSTER_AUTHORIZATION_FAILED");
  };
}

const DEAD_LETTER_KEY = "errors.deadletterqueue.topic.name";
const DELETE = 1;

/**
 * Brokers write dead letters as their own principal, with keys and values that the group's clients
 * choose. Kafka lets a client that may alter one group direct them to any dead-letter topic.
 */
function deadLetterDenial(
  hooks: Hooks,
  context: RequestContext,
  configs: AlteredResource["configs"],
): Refusal | undefined {
  for (const { name: key, value, configOperation } of configs) {
    const name = key === DEAD_LETTER_KEY && configOperation !== DELETE ? value?.trim() : undefined;
    if (!name) continue;
    const topic = { type: "Topic", name } as const;
    const isAllowed =
      hooks.allows(context, "AlterConfigs", topic) || hooks.authorize(context, "Write", topic);
    if (isAllowed) continue;
    const detail = `Setting ${DEAD_LETTER_KEY} requires Write or AlterConfigs on topic ${name}`;
    return new Refusal("TOPIC_AUTHORIZATION_FAILED", detail);
  }
  return undefined;
}
