// The dialogs that register a schema and set a compatibility level.

import { diffView } from "../components/code.ts";
import type { FormValues } from "../components/dialog.ts";
import { areaField, fieldRow, selectField, textField } from "../components/fields.ts";
import { showPlan } from "../components/plan_dialog.ts";
import { call, type InputOf, type OutputOf } from "../lib/api.ts";
import { p } from "../lib/dom.ts";
import { sentence } from "../lib/format.ts";
import { setParams } from "../lib/router.ts";

type Level = InputOf<"schemas.planCompatibility">["level"];
type Version = InputOf<"schemas.planVersion">;

export const SCHEMA_FORMATS = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };
const LEVELS: Readonly<Record<Level, string>> = {
  BACKWARD: "A new schema can read records of the previous version. Upgrade consumers first.",
  BACKWARD_TRANSITIVE: "A new schema can read records of all versions. Upgrade consumers first.",
  FORWARD: "The previous version can read new records. Upgrade producers first.",
  FORWARD_TRANSITIVE: "All versions can read new records. Upgrade producers first.",
  FULL: "Backward and forward compatible with the previous version.",
  FULL_TRANSITIVE: "Backward and forward compatible with all versions.",
  NONE: "Every valid schema is accepted.",
};

export function levelText(level: string | null): string {
  return level === null ? "–" : sentence(level.toLowerCase().replace("_", " "));
}

function referencesOf(values: FormValues): Version["references"] {
  return values.lines("references").map((line) => {
    const [, name, subject = "", version] = /^([^=]+)=(.+):(\d+)$/.exec(line.trim()) ?? [];
    if (name !== undefined) return { name, subject, version: Number(version) };
    throw new Error(`Invalid reference "${line}": expected name=subject:version`);
  });
}

/** `base` is the version to start from. */
export function registerSchema(base?: Version): void {
  const references = base?.references.map((one) => `${one.name}=${one.subject}:${one.version}`);
  const choices = Object.entries(SCHEMA_FORMATS);
  showPlan<OutputOf<"schemas.planVersion">>({
    title: base ? "New version" : "Register schema",
    description: "The registry checks the schema and its compatibility as you type.",
    fields: [
      fieldRow(
        textField("subject", "Subject", {
          required: true,
          value: base?.subject,
          placeholder: "orders-value",
        }),
        selectField("type", "Format", { choices, value: base?.schemaType }),
      ),
      areaField("schema", "Schema", { rows: 10, required: true, value: base?.schema }),
      areaField("references", "References", {
        rows: references?.length || 1,
        value: references?.join("\n"),
        placeholder: "One name=subject:version per line",
      }),
    ],
    executeText: "Register",
    afterwards() {
      // A version in the URL would hide the new one.
      const shown = new URLSearchParams(location.search).get("subject");
      if (shown === base?.subject) setParams({ version: undefined });
    },
    details: ({ difference }) => difference && diffView(difference.before, difference.after, 2),
    plan(values, signal) {
      const version: Version = {
        subject: values.text("subject").trim(),
        schemaType: values.choice("type"),
        schema: values.text("schema"),
        references: referencesOf(values),
      };
      return call("schemas.planVersion", version, signal);
    },
  });
}

/** Without a subject, it sets the global level. */
export function setCompatibility(current: Level | null, subject?: string): void {
  const value = current ?? "BACKWARD";
  const choices = Object.keys(LEVELS).map((level) => [level, levelText(level)] as const);
  showPlan({
    title: subject ? `Compatibility of ${subject}` : "Default compatibility",
    description: "The level applies to future versions. Existing ones are not checked again.",
    fields: (values: FormValues | undefined) => [
      selectField("level", "Level", { choices, value }),
      p("muted", LEVELS[values?.choice<Level>("level") ?? value]),
    ],
    executeText: "Set level",
    plan: (values, signal) =>
      call("schemas.planCompatibility", { subject, level: values.choice("level") }, signal),
  });
}
