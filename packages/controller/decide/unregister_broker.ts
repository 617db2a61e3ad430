// A broker that will not come back is forgotten.

import type { NodeId } from "@odradek/base";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import { MAINTENANCE_KEY, maintenanceBrokers, parseBrokerIds } from "@odradek/metadata/maintenance";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { CORDON_KEY } from "./cordoned.ts";
import type { Circumstances, SlicedDecision } from "./decision.ts";
import { staticCompactionRecords } from "./extensions/disabled_compaction.ts";
import { recordsWithoutContent } from "./leaders.ts";

/** Refuses with BROKER_ID_NOT_REGISTERED, and with INVALID_REQUEST one that lives. */
export function* decideUnregisterBroker(
  next: ClusterImage,
  brokerId: number,
  { config }: Pick<Circumstances, "config">,
): SlicedDecision<undefined> {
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
      ...yield* recordsWithoutContent({ image: next, config }, broker.id),
      ...yield* staticCompactionRecords(next, broker),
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
  if (maintenanceBrokers(image).includes(id)) {
    // Entries that this release cannot parse stay.
    const list = image.configs.get(configKey(CONFIG_RESOURCE.broker, ""))?.get(MAINTENANCE_KEY);
    const entries = (list ?? "").split(",");
    const value = entries.filter((entry) => !parseBrokerIds(entry).includes(id)).join(",");
    records.push({ ...record, resourceName: "", name: MAINTENANCE_KEY, value });
  }
  return records;
}
