// The dialogs that create, grow and delete topics, and the guide for an empty cluster.

import type { VNode } from "preact";
import { showAssessedForm } from "../components/assessed_dialog.ts";
import { action } from "../components/basics.ts";
import { commandBlock } from "../components/code.ts";
import { showForm } from "../components/dialog.ts";
import { areaField, fieldRow, numberField, textField } from "../components/fields.ts";
import { emptyState } from "../components/states.ts";
import { activeSession, call } from "../lib/api.ts";
import { navigate, topicUrl } from "../lib/router.ts";

export function produceCommand(topic: string): string {
  const flags = activeSession().connectionFlags.join(" ");
  return `echo hello | odradek produce --topic ${topic} ${flags}`;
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

export function createTopic(): void {
  const optional = { min: 1, placeholder: "Broker default" };
  showForm({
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
      areaField("configs", "Configuration", {
        placeholder: "cleanup.policy=compact",
        hint: "One key=value per line",
      }),
    ],
    submitText: "Create",
    async submit(values) {
      const topic = values.text("topic").trim();
      const layout = {
        partitions: values.number("partitions"),
        replicationFactor: values.number("factor"),
      };
      await call("topics.create", { topic, ...layout, configs: values.pairs("configs") });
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
  showAssessedForm({
    title: `Delete ${topic}`,
    description: "This permanently deletes the topic and all its records.",
    fields: textField("confirmation", "Type the name of the topic to confirm", { required: true }),
    submitText: "Delete topic",
    isDangerous: true,
    hasConfirmation: true,
    change: { deleteTopic: topic },
    async submit(values) {
      if (values.text("confirmation") !== topic) throw new Error(`The name must be ${topic}`);
      await call("topics.delete", { topic });
      navigate("/topics");
      return `Deleted topic ${topic}`;
    },
  });
}
