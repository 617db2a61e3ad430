// Form fields. They are uncontrolled: `FormValues` reads them when the form is submitted.

import type { VNode } from "preact";
import { div, input, label, option, select, span, textarea } from "../lib/dom.ts";

interface FieldOptions {
  readonly hint?: string;
  readonly value?: string | number | undefined;
  readonly placeholder?: string;
  readonly required?: boolean;
  readonly min?: number;
  readonly max?: number;
  readonly autoComplete?: string;
  readonly type?: "text" | "number" | "password" | "datetime-local";
}

function field(
  name: string,
  { text, hint }: { text: string; hint?: string | undefined },
  control: VNode,
): VNode {
  return div(
    { class: "field", key: name },
    label({ for: `field-${name}` }, text),
    control,
    hint && span({ class: "hint", id: `hint-${name}` }, hint),
  );
}

function identity(name: string, hint: string | undefined) {
  return { name, "id": `field-${name}`, "aria-describedby": hint && `hint-${name}` };
}

export function textField(name: string, text: string, options: FieldOptions = {}): VNode {
  const { hint, value = "", type = "text", ...rest } = options;
  const plain = { autoComplete: "off", autoCapitalize: "off", spellcheck: false } as const;
  const typed = { type, step: type === "datetime-local" ? 1 : undefined } as { type: "text" };
  const control = input({
    ...identity(name, hint),
    ...plain,
    ...rest,
    ...typed,
    defaultValue: `${value}`,
  });
  return field(name, { text, hint }, control);
}

export function numberField(name: string, text: string, options: FieldOptions = {}): VNode {
  return textField(name, text, { type: "number", ...options });
}

export function areaField(
  name: string,
  text: string,
  options: FieldOptions & { rows?: number } = {},
): VNode {
  const { hint, value = "", placeholder, required, rows = 3 } = options;
  const attributes = { rows, placeholder, required, spellcheck: false, defaultValue: `${value}` };
  return field(name, { text, hint }, textarea({ ...identity(name, hint), ...attributes }));
}

/** A value alone is its own text. */
export type SelectChoices = readonly (string | readonly [value: string, text: string])[];

export function selectOptions(choices: SelectChoices, selected?: string): VNode[] {
  return choices.map((choice) => {
    const [value, text] = typeof choice === "string" ? [choice, choice] : choice;
    const initial = { defaultSelected: value === selected };
    return option({ key: value, value, ...initial }, text);
  });
}

interface Selection {
  readonly choices: SelectChoices;
  readonly value: string | undefined;
  /** Makes the field controlled. Otherwise `value` is only the initial one. */
  readonly setValue?: (value: string) => void;
}

export function selectField(name: string, text: string, of: SelectChoices | Selection): VNode {
  const { choices, value, setValue }: Selection =
    "choices" in of ? of : { choices: of, value: undefined };
  // The form can render again between the input and change events, which would undo the choice.
  const onInput = (event: { currentTarget: HTMLSelectElement }) =>
    setValue?.(event.currentTarget.value);
  const attributes = { ...identity(name, undefined), ...(setValue && { value, onInput }) };
  return field(name, { text }, select(attributes, selectOptions(choices, value)));
}

export function checkField(name: string, text: string, defaultChecked = false): VNode {
  return label("check", input({ type: "checkbox", name, defaultChecked }), text);
}

export function fieldRow(...fields: readonly (VNode | false)[]): VNode {
  return div("field-row", ...fields);
}
