// Tools send the configs of any node to the active controller, which cannot read that node's files.
// It has another controller validate its own TLS settings, and refers the client to a broker.

import { type NodeId, nodeId as nodeIdOf } from "@odradek/base";
import { type ClusterImage, CONFIG_RESOURCE } from "@odradek/metadata";
import { isTlsKey } from "@odradek/metadata/configs/mod";
import { errorName } from "@odradek/protocol/errors";
import { AlterConfigs } from "@odradek/protocol/messages/alter_configs";
import { IncrementalAlterConfigs } from "@odradek/protocol/messages/incremental_alter_configs";
import { Refusal } from "@odradek/protocol/refusal";
import type { AlterConfigsCommand, AlteredResource } from "../decide/alter_configs.ts";
import { NoAnswer, type ReplicaLinks } from "../quorum/replicas.ts";
import type { TlsNode } from "./own_tls.ts";

const DELETE = 1;
/** Includes the key derivation of the other node's stores. */
const TIMEOUT_MS = 10_000;
const OVERRIDE = "or set odradek.ssl.strict.reload=false on the controllers";

export interface ActiveNode extends Pick<TlsNode, "nodeId" | "config"> {
  readonly replicas: Pick<ReplicaLinks, "relay">;
}

/** Returns the command, with each resource rejected whose node would not apply its TLS settings. */
export async function withOthersTlsCheck(
  command: AlterConfigsCommand,
  node: ActiveNode,
  image: ClusterImage,
): Promise<AlterConfigsCommand> {
  if (!node.config.value("odradek.ssl.strict.reload")) return command;
  const refusals = new Map<object, Refusal | undefined>();
  // The controller rejects a repeated resource, so one validation per node is enough.
  const seen = new Set([node.nodeId]);
  for (const resource of command.resources) {
    const id = nodeOf(resource);
    if (id === undefined || seen.has(id)) continue;
    seen.add(id);
    if (!resource.configs.some(({ name }) => isTlsKey(name))) continue;
    const refusal = command.refusalOf(resource) ?? (await validate(id, resource));
    refusals.set(resource, refusal);
  }
  const refusalOf: AlterConfigsCommand["refusalOf"] = (one) =>
    refusals.has(one) ? refusals.get(one) : command.refusalOf(one);
  return { ...command, refusalOf };

  async function validate(id: NodeId, resource: AlteredResource): Promise<Refusal | undefined> {
    if (!image.controllers.has(id)) {
      const broker = image.brokers.get(id);
      // The decision also sees registrations that are not committed yet, and would accept it.
      if (broker === undefined) {
        return new Refusal("BROKER_ID_NOT_REGISTERED", `No broker with id ${id} found.`);
      }
      // A broker that is down validates its configs when it starts.
      if (broker.isFenced) return undefined;
      return unvalidated(resource, "only that broker can; send the request to the brokers");
    }
    try {
      return await validateOn(id, resource, { ...node, isReplacement: command.isReplacement });
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      return unvalidated(resource, `${error.message}; retry when it is reachable`);
    }
  }
}

function nodeOf({ resourceType, resourceName }: AlteredResource): NodeId | undefined {
  const isNode = resourceType === CONFIG_RESOURCE.broker && /^\d{1,9}$/.test(resourceName);
  return isNode ? nodeIdOf(Number(resourceName)) : undefined;
}

/** A controller that finds no problem responds with NOT_CONTROLLER, as Kafka's always do. */
async function validateOn(
  id: NodeId,
  resource: AlteredResource,
  { replicas, isReplacement }: ActiveNode & { readonly isReplacement: boolean },
): Promise<Refusal | undefined> {
  const configs = resource.configs.map((one) => ({ configOperation: 0, ...one }));
  const body = { resources: [{ ...resource, configs }], validateOnly: true };
  const call = { version: 1, body, timeoutMs: TIMEOUT_MS };
  const { responses } = isReplacement
    ? await replicas.relay(id, { api: AlterConfigs, ...call }, "clients")
    : await replicas.relay(id, { api: IncrementalAlterConfigs, ...call }, "clients");
  const invalid = responses.find(({ errorCode }) => errorName(errorCode) === "INVALID_REQUEST");
  return invalid && new Refusal("INVALID_REQUEST", invalid.errorMessage ?? undefined);
}

/** A deletion is accepted, because it is how a node is repaired. */
function unvalidated({ resourceName, configs }: AlteredResource, why: string): Refusal | undefined {
  const set = configs.find((one) => isTlsKey(one.name) && one.configOperation !== DELETE);
  if (set === undefined) return undefined;
  const message = `Cannot validate ${set.name} for node ${resourceName}: ${why}, ${OVERRIDE}`;
  return new Refusal("INVALID_REQUEST", message);
}
