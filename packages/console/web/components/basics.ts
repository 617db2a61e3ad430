// Buttons, badges, cards and the frame of a page.

import type { ComponentChild, VNode } from "preact";
import { useEffect } from "preact/hooks";
import { activeSession, setTitle } from "../lib/api.ts";
import {
  a,
  button,
  classes,
  dd,
  div,
  dl,
  dt,
  h,
  h1,
  h2,
  header,
  input,
  label,
  nav,
  p,
  section,
  span,
} from "../lib/dom.ts";
import { currentPath, setParams } from "../lib/router.ts";
import { type IconName, icon } from "./icons.ts";

export type Tone = "neutral" | "accent" | "good" | "warning" | "bad";

interface ButtonOptions {
  readonly kind?: "primary" | "danger" | "quiet";
  readonly icon?: IconName;
  readonly isDisabled?: boolean;
  /** The accessible name, if the text alone is ambiguous. */
  readonly label?: string;
}

export function textButton(text: string, onClick: () => void, options: ButtonOptions = {}): VNode {
  const { kind, isDisabled: disabled = false, label } = options;
  return button(
    { "type": "button", "class": classes("button", kind), "aria-label": label, disabled, onClick },
    options.icon && icon(options.icon),
    text,
  );
}

/** A button that changes the cluster. A read-only console has none. */
export function action(...parameters: Parameters<typeof textButton>): VNode | null {
  return activeSession().isReadOnly ? null : textButton(...parameters);
}

export function iconButton(
  name: IconName,
  label: string,
  onClick: (() => void) | undefined,
): VNode {
  const attributes = { "aria-label": label, "title": label, "disabled": !onClick, onClick };
  return button({ type: "button", class: "button quiet square", ...attributes }, icon(name));
}

export function badge(text: string, tone: Tone = "neutral"): VNode {
  return span(`badge ${tone}`, text);
}

/** A state, as a colored dot and a word. */
export function status(text: string, tone: Tone): VNode {
  return span(`status ${tone}`, text);
}

export function muted(text: ComponentChild): VNode {
  return span("muted", text);
}

/** A name that can be arbitrarily long. */
export function nameLink(text: string, href: string): VNode {
  return a({ class: "name", href, title: text }, text);
}

export function clipped(text: string, className = ""): VNode {
  return span({ class: classes("clipped", className), title: text }, text);
}

interface CardHead {
  readonly title: string;
  readonly aside?: ComponentChild;
}

export function card({ title, aside }: CardHead, ...content: ComponentChild[]): VNode {
  return section("card", div("card-head", h2("", title), aside), ...content);
}

export interface StatTile {
  readonly label: string;
  readonly value: string;
  readonly note?: ComponentChild;
}

export function stats(tiles: readonly StatTile[]): VNode {
  const tile = ({ label, value, note }: StatTile): VNode =>
    div("stat", dt("", label), dd("stat-value", value), note && dd("stat-note", note));
  return dl("card stats", tiles.map(tile));
}

/** A checkbox for whether the URL has this parameter. */
export function paramToggle(param: string, text: string): VNode {
  const checked = new URLSearchParams(location.search).has(param);
  const onChange = () => setParams({ [param]: checked ? undefined : 1, page: undefined });
  return label("check", input({ type: "checkbox", checked, onChange }), text);
}

export function facts(entries: readonly (readonly [string, ComponentChild])[]): VNode {
  return dl(
    "facts",
    entries.map(([term, value]) => div("", dt("", term), dd("", value))),
  );
}

export function tabs(
  label: string,
  items: readonly (readonly [text: string, href: string])[],
): VNode {
  const tab = ([text, href]: readonly [string, string]): VNode =>
    a({ href, "aria-current": href === currentPath() ? "page" : undefined }, text);
  return nav({ "class": "tabs", "aria-label": label }, items.map(tab));
}

/** A choice among a few values. */
export function segmented<T>(
  label: string,
  choices: readonly (readonly [value: T, text: string])[],
  [selected, onSelect]: readonly [T, (value: T) => void],
): VNode {
  const choice = ([value, text]: readonly [T, string]): VNode =>
    button(
      { "type": "button", "aria-pressed": value === selected, "onClick": () => onSelect(value) },
      text,
    );
  return div({ "class": "segmented", "role": "group", "aria-label": label }, choices.map(choice));
}

interface PageHead {
  readonly title: string;
  readonly description?: ComponentChild;
  readonly parent?: readonly [text: string, href: string];
  readonly badges?: ComponentChild;
  readonly actions?: ComponentChild;
}

function Heading({ title, description, parent, badges, actions }: PageHead): VNode {
  useEffect(() => {
    setTitle(title);
  }, [title]);
  return header(
    "page-head",
    div(
      "page-title",
      parent && a({ class: "crumb", href: parent[1] }, icon("left"), parent[0]),
      div("row", h1("", title), badges),
      description && p("muted", description),
    ),
    div("row", actions),
  );
}

export function page(head: PageHead, ...content: ComponentChild[]): VNode {
  return div("page", h(Heading, head), ...content);
}
