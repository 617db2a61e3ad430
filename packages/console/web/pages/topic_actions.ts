// The dialogs that create, grow and delete topics, and the guide for an empty cluster.

import type { VNode } from "preact";
import { showAssessedForm } from "../components/assessed_dialog.ts";
import { action } from "../components/basics.ts";
import { commandBlock } from "../components/code.ts";
import { type FormValues, showForm } from "../components/dialog.ts";
import { areaField, fieldRow, numberField, selectField, textField } from "../components/fields.ts";
import { leaveWhenDone, showPlan } from "../components/plan_dialog.ts";
import { QuantityField } from "../components/quantity_field.ts";
import { emptyState } from "../components/states.ts";
import { activeSession, call } from "../lib/api.ts";
import { h } from "../lib/dom.ts";
import { navigate, topicUrl } from "../lib/router.ts";
import { withoutUnit } from "../lib/units.ts";

export function produceCommand(topic: string): string {
  // The name of a topic needs no quoting.
  return activeSession().commands.produce.replace(
    " TOPIC ",
    topic.startsWith("-") ? ` --topic=${topic} ` : ` ${topic} `,
  );
}

export function firstRecordGuide(): VNode {
  return emptyState(
    "send",
    "Send your first record",
    "There are no topics yet. Connect any Kafka client, or run this command:",
    commandBlock(produceCommand("greetings")),
    action("Create a topic here", createTopic, { icon: "plus" }),
  );
}

const CLEANUP_POLICIES = [
  ["", "Broker default"],
  ["delete", "Delete old records"],
  ["compact", "Compact: keep the latest record of each key"],
  ["compact,delete", "Compact, and delete old records"],
] as const;

function configsOf(values: FormValues): { key: string; value: string }[] {
  const listed = values.pairs("configs");
  const named = ["cleanup.policy", "retention.ms", "retention.bytes"]
    .map((key) => ({ key, value: values.text(key).trim() }))
    .filter(({ value }) => value !== "");
  const twice = named.find(({ key }) => listed.some((one) => one.key === key));
  if (twice) throw new Error(`${twice.key} is set twice: remove it from Configuration`);
  return [...named, ...listed].map(({ key, value }) => ({ key, value: withoutUnit(key, value) }));
}

export function createTopic(): void {
  const optional = { min: 1, placeholder: "Broker default" };
  showAssessedForm({
    title: "Create topic",
    fields: [
      textField("topic", "Name", {
        required: true,
        hint: "Letters, digits, dots, underscores and hyphens",
      }),
      fieldRow(
        numberField("partitions", "Partitions", optional),
        numberField("factor", "Replication factor", optional),
      ),
      selectField("cleanup.policy", "Cleanup policy", CLEANUP_POLICIES),
      fieldRow(
        h(QuantityField, { name: "retention.ms", label: "Retention time", of: "retention.ms" }),
        h(QuantityField, {
          name: "retention.bytes",
          label: "Retention size",
          of: "retention.bytes",
        }),
      ),
      areaField("configs", "Configuration", {
        placeholder: "max.message.bytes=2 MiB",
        hint: "One key=value per line",
      }),
    ],
    submitText: "Create",
    change: (values) => ({
      createTopic: { topic: values.text("topic").trim(), configs: configsOf(values) },
    }),
    async submit(values) {
      const topic = values.text("topic").trim();
      const layout = {
        partitions: values.number("partitions"),
        replicationFactor: values.number("factor"),
      };
      await call("topics.create", { topic, ...layout, configs: configsOf(values) });
      navigate(topicUrl(topic));
      return `Created topic ${topic}`;
    },
  });
}

export function addPartitions(topic: string, current: number): void {
  showForm({
    title: "Add partitions",
    description:
      "Partitions cannot be removed. Records with a key may go to another partition afterwards.",
    fields: numberField("partitions", "New total", {
      required: true,
      min: current + 1,
      value: current + 1,
    }),
    submitText: "Add",
    async submit(values) {
      const partitions = values.number("partitions") ?? current;
      await call("topics.addPartitions", { topic, partitions });
      return `${topic} now has ${partitions} partitions`;
    },
  });
}

export function deleteTopic(topic: string): void {
  showPlan({
    title: `Delete ${topic}`,
    description: "This permanently deletes the topic and all its records.",
    nameToType: { label: "Type the name of the topic to confirm", name: topic },
    executeText: "Delete topic",
    isDangerous: true,
    afterwards: leaveWhenDone("/topics"),
    plan: (_, signal) => call("topics.planDeletion", { topic }, signal),
  });
}
