// One value of each kind of extension state, as release 0.4.0 stores it. Tests plant these, so a
// new kind does not compile without a sample.

import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { configResourceOf, type StateAddress } from "../extensions/keys.ts";
import type { StateKind } from "../extensions/kind.ts";
import { EXTENSION_STATE } from "../extensions/table.ts";

type KindName = keyof typeof EXTENSION_STATE;

export interface StateSample extends StateAddress {
  readonly name: KindName;
  readonly kind: StateKind;
  readonly text: string;
}

const ID = "q1Sh-9_ISia_zwGINzRvyQ";
const LINK =
  '{"name":"dr","settings":{"sourceClusterId":"s","topicPattern":".*","excludedTopicPattern":"",' +
  '"groupPattern":".*","copiesAcls":false,"copiesQuotas":true,"followsLogStart":false,' +
  '"bytesPerSecond":0,"replicationFactor":-1,"topicConfigs":[]},"isPaused":false,"isClosed":false}';

const STORED: Record<KindName, readonly [key: string, text: string]> = {
  tieringId: ["odradek.tiering.id", ID],
  sweep: [`odradek.tiered.sweep.${ID}`, `${ID}/${ID}`],
  copySource: ["odradek.copy.source", "point 1"],
  mirror: [
    "odradek.mirroring.source",
    `{"link":"dr","sourceTopicId":"${ID}","firstEpoch":1000000,"createdMs":1}`,
  ],
  fence: ["odradek.extension.fence", '{"id":"0badcafe","endOffsets":[[0,10]]}'],
  link: ["odradek.mirroring.link.dr", LINK],
  detachedTopic: [
    "odradek.mirroring.detached.dr.old",
    `{"isPromoted":true,"sourceTopicId":"${ID}","endOffsetSum":-1}`,
  ],
  mirroredQuota: [
    "odradek.mirroring.quota.dr.q",
    '{"entity":[{"entityType":"user","entityName":null}],"key":"producer_byte_rate","value":1}',
  ],
  uncopiedGroups: [
    "odradek.mirroring.groups.dr.0",
    '[{"groupId":"billing","cause":"denied","sinceMs":1}]',
  ],
  issuedProducerIds: ["odradek.mirroring.producer.ids", "[[0,1000]]"],
  formerCompaction: [`odradek.mirroring.compacted.${ID}`, "true"],
  chosenMinIsr: ["odradek.extension.chosen.min.isr", "true"],
  earlyTopic: ["odradek.extension.early.topic", "1"],
  balancerMoves: ["odradek.balancing.state", "orders:0,leader.replication.throttled.rate=1024"],
  operations: ["odradek.operations", "kind=decommission&target=4&run=AAAAAAAQ"],
  maintenance: ["odradek.maintenance.brokers", "7,8"],
  topicPolicies: ["odradek.topic.policies", "prod.*:deletion=deny"],
  shareGroupConfigs: ["odradek.share.key.order.enable", "true"],
  schemaValidation: ["confluent.value.schema.validation", "true"],
};

/** Its topic or group is "orders". */
export function stateSample(name: KindName): StateSample {
  const [kind, [key, text]] = [EXTENSION_STATE[name], STORED[name]];
  const { resource } = kind;
  return { name, kind, resource, resourceName: resource === "cluster" ? "" : "orders", key, text };
}

export const STATE_SAMPLES: readonly StateSample[] = (Object.keys(STORED) as KindName[]).map(
  stateSample,
);

/** Stores any text, as a Kafka controller would. */
export function plantedRecord(address: StateAddress, value: string | null): MetadataRecordDraft {
  return { type: "ConfigRecord", ...configResourceOf(address), name: address.key, value };
}
