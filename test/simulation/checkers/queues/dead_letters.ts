// Each dead letter names a record of its group and, if the group copies records, has its contents.
// The history then decides whether the record should have become a dead letter.

import type { Model } from "../../queues/model.ts";
import { type GroupPlan, TOPIC } from "../../queues/plan.ts";
import type { PartitionContents, TextRecord } from "../../queues/records.ts";

export interface DeadLetterSource {
  readonly group: GroupPlan;
  /** The source topic, by partition. */
  readonly contents: readonly PartitionContents[];
}

export function checkDeadLetter(model: Model, letter: TextRecord, source: DeadLetterSource): void {
  const { group, contents } = source;
  const header = (name: string): string | undefined => letter.headers.get(`__dlq.errors.${name}`);
  if (header("topic") !== TOPIC) return;
  const [partition, offset] = [Number(header("partition")), Number(header("offset"))];
  const deliveryCount = Number(header("delivery.count"));
  const what = `The dead letter of ${TOPIC}-${partition} ${offset} in ${group.id}`;
  const expect = (holds: boolean, problem: string): void =>
    model.world.expect(holds, "dead_letters", () => `${what} ${problem}`);
  expect(header("group") === group.id, `names the group ${header("group")}`);
  expect(offset < (contents[partition]?.endOffset ?? 0), "is beyond the end of the log");
  // A record that was compacted or deleted cannot be compared.
  const original = contents[partition]?.records.find((record) => record.offset === offset);
  const expected = group.copiesRecord ? original : { key: undefined, value: undefined };
  expect(
    expected === undefined || (letter.key === expected.key && letter.value === expected.value),
    `is ${letter.key}=${letter.value}, not ${expected?.key}=${expected?.value}`,
  );
  model.note(group.id, "dead letters", `${TOPIC}-${partition} ${offset} (${deliveryCount})`);
  const event = { type: "ok", process: "checker", op: "archive", deadLetter: true } as const;
  model.history.add({ ...event, group: group.id, topic: TOPIC, partition, offset, deliveryCount });
}
