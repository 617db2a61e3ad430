// The fields that choose how the key and the value of a produced record are encoded.

import type { ComponentChild } from "preact";
import { useState } from "preact/hooks";
import type { ContentView } from "../../../server/records/view.ts";
import { fieldRow, selectField } from "../../components/fields.ts";
import { notice } from "../../components/states.ts";
import { useQuery } from "../../lib/api.ts";
import { sentence } from "../../lib/format.ts";
import { SCHEMA_FORMATS } from "../schema_actions.ts";
import { FORMAT_NAMES } from "./display.ts";

export type FormPart = "key" | "value";

/** The node encodes with the topic's subject if there is one, and fails if it cannot find out. */
export const AUTOMATIC = "automatic";

export function formatOf(content: ContentView | null): string {
  if (content === null) return "null";
  return content.format ?? (content.encoding === "json" ? "original" : content.encoding);
}

/** `original` is undefined for a new record. */
function usePartFormat(topic: string, part: FormPart, original: ContentView | null | undefined) {
  const { data, error } = useQuery("schemas.ofTopic", { topic, part }, Infinity);
  const schema = error ? undefined : data?.schema;
  const [value, setValue] = useState(original === undefined ? AUTOMATIC : formatOf(original));
  const found = schema && `${SCHEMA_FORMATS[schema.schemaType]} of ${schema.subject}`;
  const choices = Object.entries({
    ...(original?.encoding === "json" && { original: original.note ?? "" }),
    [AUTOMATIC]: schema === null ? "Automatic: text" : (found ?? "Automatic"),
    ...FORMAT_NAMES,
    ...(schema && { text: "Text, without a schema id" }),
    null: part === "key" ? "No key" : "No value (tombstone)",
  });
  const messages = value === AUTOMATIC ? (schema?.messages ?? []) : [];
  return {
    format: selectField(`${part}Format`, `${sentence(part)} format`, { choices, value, setValue }),
    message:
      messages.length > 1 && selectField(`${part}Message`, `${sentence(part)} message`, messages),
    error: value === AUTOMATIC ? error : undefined,
    /** Typing gives a record the key or value that it lacks. */
    onTyped: () => setValue((last) => (last === "null" ? AUTOMATIC : last)),
  };
}

/** `onInput` must receive the input events of the fields named `key` and `value`. */
export function useFormatFields(
  topic: string,
  original?: Readonly<Record<FormPart, ContentView | null>>,
): { readonly fields: ComponentChild; readonly onInput: (event: Event) => void } {
  const key = usePartFormat(topic, "key", original?.key);
  const value = usePartFormat(topic, "value", original?.value);
  const error = value.error ?? key.error;
  return {
    fields: [
      fieldRow(key.format, value.format),
      (key.message || value.message) && fieldRow(key.message, value.message),
      error && notice("warning", `The schemas of ${topic} are unknown: ${error.message}`),
    ],
    onInput({ target }) {
      const { name, value: text } = target as HTMLInputElement;
      if (text !== "" && (name === "key" || name === "value")) ({ key, value })[name].onTyped();
    },
  };
}
