// AlterConfigs and IncrementalAlterConfigs, as a broker serves them: its own loggers it changes
// itself, settings of another broker it refuses, and everything else the controller decides.

import { reason } from "@odradek/base";
import { CONFIG_RESOURCE } from "@odradek/metadata";
import {
  type AlteredKey,
  alterLoggers,
  brokerDefinition,
  checkBrokerSettings,
  checkNewBrokerValues,
  ignoresDynamic,
  LOGGER_RESOURCE,
  type NamedResource,
  problemOfCordoned,
  problemOfPasswordKey,
  referring,
  repeatedAmong,
  type ResolvedConfig,
  valuesOf,
  withAlteredTls,
} from "@odradek/metadata/configs/mod";
import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { AlterConfigs } from "@odradek/protocol/messages/alter_configs";
import {
  IncrementalAlterConfigs,
  type IncrementalAlterConfigsRequest,
  type IncrementalAlterConfigsResponse,
} from "@odradek/protocol/messages/incremental_alter_configs";
import { Refusal } from "@odradek/protocol/refusal";
import { CORDON_KEY, type CordonServices, waitForCordons } from "../features/balancing/cordons.ts";
import { forwardedFor } from "./forwarded_for.ts";
import type { Services } from "./services.ts";

type AlterConfigsServices = CordonServices &
  Pick<Services, "checkListeners" | "controller" | "loggers" | "hooks">;
type ResourceAnswer = IncrementalAlterConfigsResponse["responses"][number];

/** Operations of IncrementalAlterConfigs. */
const DELETE = 1;
const SUBTRACT = 3;

export function alterConfigsEndpoint(services: AlterConfigsServices): Endpoint {
  return endpoint(AlterConfigs, {
    handle: (request, context) => {
      const { resources, validateOnly } = request;
      return apart(services, resources, {
        context,
        isReplacement: true,
        validateOnly,
        here: () => undefined,
        forward: (rest) =>
          services.controller.forward(
            AlterConfigs,
            {
              version: context.version,
              body: { resources: rest, validateOnly },
            },
            forwardedFor(context),
          ),
      });
    },
    refuse: ({ resources }, refusal) => ({
      responses: resources.map((resource) => refused(resource, refusal)),
    }),
  });
}

export function incrementalAlterConfigsEndpoint(services: AlterConfigsServices): Endpoint {
  return endpoint(IncrementalAlterConfigs, {
    handle: (request, context) => {
      const { resources, validateOnly } = request;
      return apart(services, resources, {
        context,
        isReplacement: false,
        validateOnly,
        here: (resource) => loggersAltered(services, resource, { validateOnly, context }),
        forward: (rest) =>
          services.controller.forward(
            IncrementalAlterConfigs,
            {
              version: context.version,
              body: { resources: rest, validateOnly },
            },
            forwardedFor(context),
          ),
      });
    },
    refuse: ({ resources }, refusal) => ({
      responses: resources.map((resource) => refused(resource, refusal)),
    }),
  });
}

interface AlteredResource extends NamedResource {
  readonly configs: readonly AlteredKey[];
}

interface Ways<R> {
  readonly context: RequestContext;
  readonly isReplacement: boolean;
  readonly validateOnly: boolean;
  /** The answer if this broker gives it alone. Throws Refusal. */
  readonly here: (resource: R) => ResourceAnswer | undefined;
  readonly forward: (
    rest: readonly R[],
  ) => Promise<{ readonly responses: readonly ResourceAnswer[] }>;
}

async function apart<R extends AlteredResource>(
  services: AlterConfigsServices,
  resources: readonly R[],
  { context, isReplacement, validateOnly, here, forward }: Ways<R>,
): Promise<{ responses: readonly ResourceAnswer[] }> {
  const { nodeId } = services;
  const own: ResourceAnswer[] = [];
  const rest: R[] = [];
  const isRepeated = repeatedAmong(resources);
  for (const resource of resources) {
    try {
      if (isRepeated(resource)) {
        throw new Refusal("INVALID_REQUEST", "Each resource must appear at most once.");
      }
      checkBroker(resource, nodeId);
      await checkPlaces(services, resource, { context, isReplacement });
      const answer = here(resource);
      if (answer === undefined) rest.push(resource);
      else own.push(answer);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      own.push(refused(resource, error));
    }
  }
  const cordon = services.config.dynamic.broker.get(CORDON_KEY);
  const forwarded = rest.length === 0 ? [] : (await forward(rest)).responses;
  const isThisBroker = ({ resourceType, resourceName }: NamedResource): boolean =>
    resourceType === CONFIG_RESOURCE.broker && resourceName === `${nodeId}`;
  const isStored = !validateOnly && forwarded.find(isThisBroker)?.errorCode === errors.NONE.code;
  if (isStored && changesCordon(rest.find(isThisBroker)?.configs ?? [], cordon, isReplacement)) {
    await waitForCordons(services, cordon);
  }
  return { responses: [...own, ...forwarded] };
}

function changesCordon(
  configs: readonly AlteredKey[],
  current: string | undefined,
  isReplacement: boolean,
): boolean {
  const key = configs.find(({ name }) => name === CORDON_KEY);
  if (key === undefined) return isReplacement && current !== undefined;
  if (key.configOperation === DELETE) return current !== undefined;
  return key.configOperation === SUBTRACT || key.value !== current;
}

/** Clients send changes of a broker's configs to that broker: only it can validate them. */
function checkBroker({ resourceType, resourceName: name }: NamedResource, nodeId: number): void {
  if (resourceType !== CONFIG_RESOURCE.broker || name === "" || name === String(nodeId)) return;
  const why = /^-?\d+$/.test(name)
    ? `Unexpected broker id, expected ${nodeId}, but received ${name}`
    : `Node id must be an integer, but it is: ${name}`;
  throw new Refusal("INVALID_REQUEST", why);
}

/**
 * Checks what only this broker can: its directories and key stores. It reads no file for a client
 * that may not alter it, which the controller refuses.
 */
async function checkPlaces(
  services: AlterConfigsServices,
  resource: AlteredResource,
  { context, isReplacement }: Pick<Ways<AlteredResource>, "context" | "isReplacement">,
): Promise<void> {
  if (resource.resourceType !== CONFIG_RESOURCE.broker) return;
  if (!services.hooks.allows(context, "AlterConfigs", CLUSTER)) return;
  // The value of a deleted key is ignored.
  const set = resource.configs.filter(({ configOperation }) => configOperation !== DELETE);
  checkNewBrokerValues(set, services.config);
  checkDirectories(resource, services.config);
  checkNotIgnored(resource, services.config);
  const config = await withFound(services.config, { ...resource, configs: set });
  await checkTls({ ...services, config }, resource, isReplacement);
}

/** Adds what references in new values stand for. Refuses those that lead to nothing. */
async function withFound(
  config: ResolvedConfig,
  { resourceName, configs }: AlteredResource,
): Promise<ResolvedConfig> {
  const texts = referring(configs.flatMap(({ value }) => value ?? []));
  if (texts.length === 0 || config.lookUp === undefined) return config;
  const found = await config.lookUp(texts);
  for (const { name, value } of configs) {
    const one = value === null ? undefined : found.get(value);
    if (one === undefined) continue;
    if ("problem" in one) {
      throw new Refusal("INVALID_REQUEST", `Cannot use ${name}: ${one.problem}`);
    }
    checkFound({ name, value: one.value }, resourceName);
    const problem = problemOfPasswordKey(name, one.value, config);
    if (problem === undefined) continue;
    throw new Refusal("INVALID_REQUEST", `Cannot use ${name}: ${problem}`);
  }
  const values = new Map([...(config.dynamic.found ?? []), ...valuesOf(found)]);
  return config.withDynamic({ ...config.dynamic, found: values });
}

/** The value may be a secret, and is not shown. */
function checkFound({ name, value }: { name: string; value: string }, resourceName: string): void {
  // The controller decides about an unknown key.
  if (brokerDefinition(name) === undefined) return;
  try {
    checkBrokerSettings(new Map([[name, value]]), { isForAll: resourceName === "" });
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const why = "its config provider reference resolves to an invalid value";
    throw new Refusal("INVALID_REQUEST", `Cannot use ${name}: ${why}`);
  }
}

function checkDirectories({ configs }: AlteredResource, config: ResolvedConfig): void {
  const { value } = configs.find(({ name }) => name === CORDON_KEY) ?? {};
  const named = (value ?? "")
    .split(",")
    .map((one) => one.trim())
    .filter((one) => one !== "");
  const problem = problemOfCordoned(config, named);
  if (problem !== undefined) throw new Refusal("INVALID_REQUEST", problem);
}

/** Setting a key that this broker ignores would be reported as done, and have no effect. */
function checkNotIgnored({ resourceName, configs }: AlteredResource, config: ResolvedConfig): void {
  const ignored = configs.find(
    ({ name, configOperation }) => configOperation !== DELETE && ignoresDynamic(config, name),
  );
  if (resourceName === "" || ignored === undefined) return;
  const remedy = "delete it, and restart the broker without odradek.ignore.dynamic.configs";
  const message = `Cannot set ${ignored.name}: this broker ignores it; ${remedy}`;
  throw new Refusal("INVALID_REQUEST", message);
}

/** Rejects TLS settings that a listener would not apply, before they are stored. */
async function checkTls(
  { config, checkListeners }: AlterConfigsServices,
  { resourceName, configs }: AlteredResource,
  isReplacement: boolean,
): Promise<void> {
  if (resourceName === "") return;
  const change = withAlteredTls(config, configs, isReplacement);
  try {
    if (change !== undefined) await checkListeners(change.config, change.keys);
  } catch (error) {
    throw new Refusal("INVALID_REQUEST", reason(error));
  }
}

function loggersAltered(
  { loggers, nodeId, hooks }: AlterConfigsServices,
  resource: IncrementalAlterConfigsRequest["resources"][number],
  { validateOnly, context }: { readonly validateOnly: boolean; readonly context: RequestContext },
): ResourceAnswer | undefined {
  const { resourceType, resourceName } = resource;
  if (resourceType !== LOGGER_RESOURCE) return undefined;
  if (!hooks.authorize(context, "AlterConfigs", CLUSTER)) {
    throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
  }
  alterLoggers(loggers, resource, { nodeId, validateOnly });
  return { errorCode: errors.NONE.code, errorMessage: null, resourceType, resourceName };
}

function refused(
  { resourceType, resourceName }: NamedResource,
  { code, message }: Refusal,
): ResourceAnswer {
  return { errorCode: code, errorMessage: message, resourceType, resourceName };
}
