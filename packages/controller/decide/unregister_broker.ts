// A broker that will not come back is forgotten.

import type { NodeId } from "@odradek/base";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { MAINTENANCE_KEY, maintenanceBrokers } from "@odradek/metadata/maintenance";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { CORDON_KEY } from "./cordoned.ts";
import type { Circumstances, MetadataDecision } from "./decision.ts";
import { recordsWithoutContent } from "./leaders.ts";

/** Refuses with BROKER_ID_NOT_REGISTERED, and with INVALID_REQUEST one that lives. */
export function decideUnregisterBroker(
  next: ClusterImage,
  brokerId: number,
  { config }: Pick<Circumstances, "config">,
): MetadataDecision<undefined> {
  const broker = next.brokers.get(brokerId as NodeId);
  if (broker === undefined) {
    const why = `Broker ID ${brokerId} is not currently registered`;
    throw new Refusal("BROKER_ID_NOT_REGISTERED", why);
  }
  if (!broker.isFenced) {
    const why = `Broker ${brokerId} is running and would register again: stop it first`;
    throw new Refusal("INVALID_REQUEST", why);
  }
  return {
    records: [
      ...recordsWithoutContent({ image: next, config }, broker.id),
      ...clearedMarks(next, brokerId),
      { type: "UnregisterBrokerRecord", brokerId, brokerEpoch: BigInt(broker.epoch) },
    ],
    reply: undefined,
  };
}

/** A new broker with the same id must start neither cordoned nor in maintenance. */
function clearedMarks(image: ClusterImage, id: number): MetadataRecordDraft[] {
  const records: MetadataRecordDraft[] = [];
  const record = { type: "ConfigRecord", resourceType: CONFIG_RESOURCE.broker } as const;
  if (image.configs.get(configKey(CONFIG_RESOURCE.broker, `${id}`))?.has(CORDON_KEY) === true) {
    records.push({ ...record, resourceName: `${id}`, name: CORDON_KEY, value: null });
  }
  const inMaintenance = maintenanceBrokers(image);
  if (inMaintenance.includes(id)) {
    const value = inMaintenance.filter((other) => other !== id).join(",");
    records.push({ ...record, resourceName: "", name: MAINTENANCE_KEY, value });
  }
  return records;
}
