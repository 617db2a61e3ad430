// Warns of changes that block a rollback to Kafka. They are deliberate, so none needs an override.

import type { Cluster } from "@odradek/client";
import { rollbackNotice } from "@odradek/metadata/extensions/messages";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import type { ChangeFindings, ProposedChange } from "./change.ts";
import { hasGuards } from "./reads.ts";
import { isTieringOn, TIERING_KEY } from "./remote_records.ts";
import type { TopicTransition } from "./tightening.ts";

export async function assessRollback(
  cluster: Cluster,
  { createTopic = [], transitions }: ProposedChange & { transitions: readonly TopicTransition[] },
  { consequences }: ChangeFindings,
): Promise<void> {
  const tiered = new Set<string>();
  for (const { name, configs } of createTopic) {
    if (isTieringOn(String(configs?.[TIERING_KEY]))) tiered.add(name);
  }
  for (const { topic, configs } of transitions) {
    const change = configs.get(TIERING_KEY);
    if (change && !isTieringOn(change.before) && isTieringOn(change.after)) tiered.add(topic);
  }
  // Every release with tiered storage has guards. On Kafka, the change uses Kafka's own tiering.
  if (tiered.size === 0 || !(await hasGuards(cluster))) return;
  const message = rollbackNotice(EXTENSION_STATE.tieringId.rollback, [...tiered]);
  consequences.push({ kind: "blocks-rollback", needsOverride: false, message });
}
