// Command lines, highlighted JSON and differences.

import type { ComponentChild, VNode } from "preact";
import { useState } from "preact/hooks";
import { diffLines } from "../lib/diff.ts";
import { code, div, h, pre, span } from "../lib/dom.ts";
import { jsonTokens } from "../lib/json.ts";
import { iconButton } from "./basics.ts";

/** Longer JSON is shown as plain text, because each token is an element. */
const HIGHLIGHT_LENGTH_MAX = 100_000;

function CopyButton({ text }: { readonly text: string }): VNode | null {
  const [isCopied, setCopied] = useState(false);
  // Browsers offer the clipboard only on HTTPS and localhost.
  if (!isSecureContext) return null;
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(text);
    setCopied(true);
    setTimeout(() => setCopied(false), 1500);
  };
  return iconButton(isCopied ? "check" : "copy", isCopied ? "Copied" : "Copy", copy);
}

export function highlighted(json: string): ComponentChild {
  if (json.length > HIGHLIGHT_LENGTH_MAX) return json;
  return jsonTokens(json).map(({ kind, text }) =>
    kind === "plain" ? text : span(`json-${kind}`, text),
  );
}

/** `content` is how `text` is displayed. */
export function codeBlock(text: string, content: ComponentChild = text): VNode {
  return div("code", pre({ tabIndex: 0 }, code("", content)), h(CopyButton, { text }));
}

/** A line can break only between words, not at the hyphens of a flag. */
export function commandBlock(command: string): VNode {
  return codeBlock(
    command,
    command.split(/(\s+)/).map((word) => (word.startsWith("-") ? span("nowrap", word) : word)),
  );
}

const MARKS = { same: " ", added: "+", removed: "−" };

/** With `context`, only that many unchanged lines are shown around each change. */
export function diffView(before: string, after: string, context?: number): VNode {
  const all = diffLines(before, after);
  const isShown = (i: number): boolean =>
    context === undefined ||
    all.slice(Math.max(0, i - context), i + context + 1).some(({ kind }) => kind !== "same");
  const lines = all.map(({ kind, text }, i) =>
    isShown(i)
      ? div(`diff-line ${kind}`, span("diff-mark", MARKS[kind]), text)
      : (i === 0 || isShown(i - 1)) && div("diff-line muted", span("diff-mark", "⋯")),
  );
  return div(
    { "class": "diff", "role": "group", "aria-label": "Difference", "tabIndex": 0 },
    lines,
  );
}
