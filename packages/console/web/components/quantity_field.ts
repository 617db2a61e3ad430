// A field for a duration or a size. It accepts units, and shows the number that will be sent.

import { isRetention, quantityOf } from "@odradek/base/texts/units";
import type { VNode } from "preact";
import { useRef, useState } from "preact/hooks";
import { div } from "../lib/dom.ts";
import { withoutUnit, withUnit } from "../lib/units.ts";
import { segmented } from "./basics.ts";
import { textField } from "./fields.ts";

interface QuantityProps {
  readonly name: string;
  readonly label: string;
  /** The configuration or quota key, which determines the unit. */
  readonly of: string;
  /** Undefined: the field is optional. */
  readonly value?: string;
}

const PRESETS = {
  ms: ["1 h", "1 d", "7 d", "30 d", "-1"],
  bytes: ["100 MiB", "1 GiB", "10 GiB", "100 GiB", "-1"],
};

function hintOf(key: string, text: string): string {
  const scope = key.endsWith("retention.bytes") ? " per partition" : "";
  try {
    return `${BigInt(withoutUnit(key, text)).toLocaleString("en")} ${quantityOf(key)}${scope}`;
  } catch {
    return `Such as ${quantityOf(key) === "ms" ? "90 min or 7 d" : "512 KiB or 1.5 GiB"}${scope}`;
  }
}

export function QuantityField({ name, label, of: key, value }: QuantityProps): VNode {
  const initial = withUnit(key, value ?? "");
  const [text, setText] = useState(initial);
  const ref = useRef<HTMLDivElement>(null);
  const control = () => ref.current?.querySelector("input") as HTMLInputElement;
  const choose = (preset: string): void => {
    control().value = preset;
    control().dispatchEvent(new Event("input", { bubbles: true }));
  };
  const presets = PRESETS[quantityOf(key) ?? "ms"].map(
    (one) => [one, one === "-1" ? "Unlimited" : one] as const,
  );
  const need = value === undefined ? { placeholder: "Broker default" } : { required: true };
  return div(
    { ref, class: "quantity", onInput: () => setText(control().value) },
    textField(name, label, { value: initial, hint: hintOf(key, text), ...need }),
    value !== undefined && isRetention(key) && segmented("Presets", presets, [text, choose]),
  );
}
