// Makes quotas follow a source. A link changes and deletes only those that it created.

import { forEachInSteps, mapInSteps, runSteps, type Steps } from "@odradek/base/steps";
import { partsOf, quotaName } from "@odradek/metadata";
import { readStates, stateRecord } from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import type { MirrorUpdate } from "@odradek/protocol/messages/odradek/mirrors";
import { decideAlterClientQuotas } from "../alter_client_quotas.ts";
import { atomic, type Records, recordsOf } from "./records.ts";
import type { LinkContext } from "./topics.ts";

type Quota = NonNullable<MirrorUpdate["quotas"]>[number];

export function* followQuotas(
  { image, link }: LinkContext,
  quotas: readonly Quota[],
): Steps<Records> {
  const [kind, prefix] = [EXTENSION_STATE.mirroredQuota, `${link.name}.`];
  const stored = new Map(readStates(image, kind, prefix));
  const owned = new Map([...stored].flatMap(([name, one]) => (one.ok ? [[name, one.value]] : [])));
  const ownership = (name: string, value: Quota | null) =>
    stateRecord(image, kind, { name: prefix + name, value });
  const wanted = new Map<string, Quota>();
  yield* forEachInSteps(quotas, (one) => wanted.set(quotaName(one.key, partsOf(one.entity)), one));
  const records = yield* mapInSteps(new Map([...owned, ...wanted]), ([name, quota]): Records => {
    if (stored.get(name)?.ok === false) return [];
    const { entity, key, value } = quota;
    const current = image.clientQuotas.get(name)?.value;
    const isLocal = current !== undefined && current !== owned.get(name)?.value;
    // After a reversal, the link adopts an equal quota, so that the new source can change it.
    if (isLocal && link.isReversed && wanted.has(name) && current === value) {
      return [ownership(name, quota)];
    }
    if (isLocal) return owned.has(name) ? [ownership(name, null)] : [];
    const remove = !wanted.has(name);
    if (!remove && current === value) return [];
    const request = { entries: [{ entity, ops: [{ key, value, remove }] }], validateOnly: false };
    const decision = decideAlterClientQuotas(image, { request, hosts: new Set() });
    return [...runSteps(recordsOf(decision)), ownership(name, remove ? null : quota)];
  });
  return atomic(records.flat());
}
