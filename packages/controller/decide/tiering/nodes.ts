// While a topic is tiered, all brokers have the same object store. This is checked when tiering is
// enabled, and whenever a broker registers.

import { type BrokerImage, type ClusterImage, tieredTopics } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { EXEMPT_KEY } from "@odradek/metadata/guards/check";
import { FOLDER_STORE, registeredStore } from "@odradek/metadata/tiering/registered_store";
import type { BrokerRegistrationRequest } from "@odradek/protocol/messages/broker_registration";
import { Refusal } from "@odradek/protocol/refusal";
import type { Circumstances } from "../decision.ts";
import { oldNodesProblem } from "../extensions/nodes.ts";

type Registration = Pick<BrokerImage, "features"> & { readonly id: number };

const BUCKET_KEY = "rsm.config.storage.s3.bucket.name";
const ONE_BROKER = `rsm.config.storage.root supports only one broker: use ${BUCKET_KEY}`;

/** Why no topic can become tiered; undefined if one can. Brokers that are down count too. */
export function clusterProblem(
  image: ClusterImage,
  { isVoter }: Pick<Circumstances, "isVoter">,
): string | undefined {
  const brokers = [...image.brokers.values()];
  const stores = Map.groupBy(brokers, registeredStore);
  const lacking = stores.get(undefined) ?? [];
  if (lacking.length === brokers.length) {
    // Kafka's message.
    return (
      "Tiered Storage functionality is disabled in the broker. " +
      "Topic cannot be configured with remote log storage."
    );
  }
  const old = oldNodesProblem(image, EXTENSION_STATE.tieringId.requires, { isVoter });
  if (old !== undefined) return `Cannot tier a topic. ${old}`;
  if (lacking.length > 0) {
    const remedy = "restart them with remote.log.storage.system.enable=true";
    return `Cannot tier a topic while brokers have no object store (${ids(lacking)}): ${remedy}`;
  }
  if (stores.has(FOLDER_STORE) && brokers.length > 1) return ONE_BROKER;
  if (stores.size === 1) return undefined;
  return (
    `Brokers use different object stores (${Array.from(stores.values(), ids).join(" versus ")}): ` +
    `set the same ${BUCKET_KEY} and rsm.config.key.prefix on all`
  );
}

/** Rejects a broker that could not read the remote segments of the cluster's tiered topics. */
export function checkBrokerStore(
  image: ClusterImage,
  request: Pick<BrokerRegistrationRequest, "brokerId" | "features">,
  config: ResolvedConfig,
): void {
  const [topic] = tieredTopics(image);
  if (topic === undefined) return;
  const ranges = request.features.map(
    (one) => [one.name, { min: one.minSupportedVersion, max: one.maxSupportedVersion }] as const,
  );
  const problem = brokerProblem(image, { id: request.brokerId, features: new Map(ranges) }, config);
  if (problem === undefined) return;
  throw new Refusal(
    "INVALID_REGISTRATION",
    `Broker ${request.brokerId} cannot register while topic ${topic} is tiered, because ${problem}`,
  );
}

function brokerProblem(
  image: ClusterImage,
  broker: Registration,
  config: ResolvedConfig,
): string | undefined {
  const orDisable = "or disable tiering on all topics first";
  const store = registeredStore(broker);
  if (store === undefined) {
    return `it has no object store: set remote.log.storage.system.enable=true, ${orDisable}`;
  }
  const registered = [...image.brokers.values()];
  const others = registered.filter(({ id }) => id !== broker.id).map(registeredStore);
  if (others.length > 0 && [store, ...others].includes(FOLDER_STORE)) return ONE_BROKER;
  // Its own last registration counts, so that a typo in the configuration of all brokers is caught.
  const isSame = registered.every((one) => (registeredStore(one) ?? store) === store);
  // A wildcard that is meant for topics must not disable this check.
  if (isSame || config.value(EXEMPT_KEY).includes(BUCKET_KEY)) return undefined;
  return (
    `its ${BUCKET_KEY} or rsm.config.key.prefix differs from the cluster's: correct it. ` +
    `If all objects are at the new location, set ${EXEMPT_KEY}=${BUCKET_KEY} on the controllers`
  );
}

function ids(nodes: readonly Registration[]): string {
  return [...new Set(nodes.map(({ id }) => id))].sort((a, b) => a - b).join(", ");
}
