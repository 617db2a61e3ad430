// The loading, empty and error states of a view.

import type { ComponentChild, VNode } from "preact";
import { type ApiError, type QueryState, refreshAll } from "../lib/api.ts";
import { div, fragment, p, span, strong } from "../lib/dom.ts";
import { textButton } from "./basics.ts";
import { commandBlock } from "./code.ts";
import { type IconName, icon } from "./icons.ts";

export function loading(text = "Loading"): VNode {
  const bars = [0, 1, 2].map(() => span("skeleton"));
  return div({ class: "loading", role: "status" }, span("visually-hidden", text), bars);
}

export function emptyState(name: IconName, title: string, ...content: ComponentChild[]): VNode {
  const parts = content.map((part) => (typeof part === "string" ? p("muted", part) : part));
  return div("empty", span("empty-icon", icon(name)), strong("", title), parts);
}

export function notice(tone: "warning" | "error" | "ok", ...content: ComponentChild[]): VNode {
  const role = tone === "error" ? "alert" : undefined;
  return div({ class: `notice ${tone}`, role }, icon(tone), div("notice-text", ...content));
}

function grantsOf({ grants }: ApiError): ComponentChild {
  if (grants.length === 0) return null;
  return [p("muted", "An administrator can grant access with:"), commandBlock(grants.join("\n"))];
}

/** An error next to the form or list that it concerns. */
export function errorNotice(error: ApiError): VNode {
  return notice("error", p("", error.message), grantsOf(error));
}

export function errorState(error: ApiError, onRetry = refreshAll): VNode {
  const { status, message } = error;
  const retry = textButton("Retry", onRetry);
  let content = emptyState("error", "Could not load this view", message, retry);
  if (status === 403) {
    content = emptyState("lock", "Permission denied", message, grantsOf(error), retry);
  }
  if (status === 404) content = emptyState("search", "Not found", message);
  return div({ role: "alert" }, content);
}

/** The part of a response that lists what the node could not read. */
export interface Incomplete {
  readonly unknown?: readonly { readonly message: string }[];
}

export function unknownNotice({ unknown = [] }: Incomplete = {}): ComponentChild {
  return (
    unknown.length > 0 &&
    notice(
      "warning",
      unknown.map(({ message }) => p("", `${message}.`)),
    )
  );
}

/** Renders the data of a query. After a transient error the last data stays, with a warning. */
export function loaded<T>(
  { data, error }: QueryState<T>,
  render: (data: T) => ComponentChild,
): VNode {
  if (data === undefined) return error === undefined ? loading() : errorState(error);
  // The shell has one banner for a node that does not respond.
  const stale =
    error && error.status !== 0 && notice("warning", `Showing earlier data. ${error.message}`);
  return fragment(stale, render(data), error && span({ class: "outdated", hidden: true }));
}
