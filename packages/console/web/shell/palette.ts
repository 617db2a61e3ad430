// Jumps to a section, topic or group by name.

import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { closeDialog, Modal, showDialog } from "../components/dialog.ts";
import { icon } from "../components/icons.ts";
import { notice } from "../components/states.ts";
import { type ApiError, asApiError, call } from "../lib/api.ts";
import { div, h, input, li, p, span, ul } from "../lib/dom.ts";
import { groupUrl, navigate, topicUrl } from "../lib/router.ts";
import { SECTIONS } from "./sections.ts";

function go(href: string): void {
  closeDialog();
  navigate(href);
}

interface Names {
  /** The search to which this is the response. */
  readonly search?: string;
  readonly topics?: readonly string[];
  readonly groups?: readonly string[];
  readonly error?: ApiError;
}

function useDestinations(search: string) {
  const [names, setNames] = useState<Names>({});
  useEffect(() => {
    const controller = new AbortController();
    const show = (result: Names) => controller.signal.aborted || setNames({ ...result, search });
    call("overview.search", { search }, controller.signal).then(show, (error: unknown) =>
      show({ error: asApiError(error) }),
    );
    return () => controller.abort();
  }, [search]);
  const { topics = [], groups = [], error } = names;
  const wanted = search.trim().toLowerCase();
  if (wanted === "") return { found: SECTIONS, isLoading: false };
  // The response may be for an earlier search, so it is filtered again.
  const found: typeof SECTIONS = [
    ...SECTIONS,
    ...topics.map((text) => ({ text, href: topicUrl(text), icon: "topics" }) as const),
    ...groups.map((text) => ({ text, href: groupUrl(text), icon: "groups" }) as const),
  ].filter(({ text }) => text.toLowerCase().includes(wanted));
  return { found, isLoading: names.search !== search, error };
}

function Palette(): VNode {
  const [{ search, index, isEntered }, setState] = useState({
    search: "",
    index: 0,
    isEntered: false,
  });
  const { found, isLoading, error } = useDestinations(search);
  const chosen = found[index];
  // The first match among earlier results may not be the first one for this search.
  const isFinal = !isLoading || index > 0 || SECTIONS.some((one) => one === chosen);
  useEffect(() => {
    if (isEntered && isFinal && chosen) go(chosen.href);
  });
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = Number(event.key === "ArrowDown") - Number(event.key === "ArrowUp");
    if (step === 0 && event.key !== "Enter") return;
    event.preventDefault();
    const count = Math.max(1, found.length);
    setState((last) => ({
      ...last,
      index: (last.index + step + count) % count,
      isEntered: step === 0,
    }));
  };
  const options = found.map((one, i) =>
    li(
      {
        "id": `destination-${i}`,
        "role": "option",
        "aria-selected": i === index,
        "onClick": () => go(one.href),
      },
      icon(one.icon),
      span("clipped", one.text),
    ),
  );
  const box = input({
    "type": "text",
    "role": "combobox",
    "placeholder": "Topic, group or section",
    "aria-label": "Destination",
    "aria-controls": "destinations",
    "aria-expanded": true,
    "aria-activedescendant": found[index] && `destination-${index}`,
    "maxLength": 1000,
    "onInput": (event: { currentTarget: HTMLInputElement }) =>
      setState({ search: event.currentTarget.value, index: 0, isEntered: false }),
    onKeyDown,
  });
  const list = ul(
    { "id": "destinations", "role": "listbox", "aria-label": "Destinations" },
    options,
  );
  const none = error
    ? notice("error", error.message)
    : found.length === 0 && p("muted", isLoading ? "Searching…" : "No matches");
  return h(Modal, { title: "Go to", kind: "palette" }, div("dialog-body", box, list, none));
}

export function showPalette(): void {
  showDialog(h(Palette, {}));
}
