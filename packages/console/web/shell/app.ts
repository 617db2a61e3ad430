// The frame around every page: the sign-in, the navigation, dialogs and running tasks.

import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { badge, iconButton } from "../components/basics.ts";
import { closeDialog, DialogHost } from "../components/dialog.ts";
import { icon } from "../components/icons.ts";
import { notice } from "../components/states.ts";
import {
  type ActiveSession,
  type ApiError,
  asApiError,
  session,
  unreachableSinceMs,
} from "../lib/api.ts";
import {
  a,
  aside,
  button,
  classes,
  div,
  fragment,
  h,
  img,
  kbd,
  main,
  nav,
  span,
} from "../lib/dom.ts";
import { clockTime } from "../lib/format.ts";
import { useUrl } from "../lib/router.ts";
import { useShared } from "../lib/store.ts";
import { showPalette } from "./palette.ts";
import { pageAt, SECTIONS } from "./sections.ts";
import { followSession, resumeSession } from "./session.ts";
import { SessionError, signOutOrExplain } from "./session_errors.ts";
import { SignIn } from "./sign_in.ts";
import { Tray } from "./tray.ts";
import { toggleTheme } from "./theme.ts";

export function App(): VNode | null {
  const current = useShared(session);
  const [error, setError] = useState<ApiError | undefined>(undefined);
  useEffect(() => {
    resumeSession().catch((thrown: unknown) => setError(asApiError(thrown)));
    return followSession();
  }, []);
  if (current === undefined) return error ? h(SessionError, { error }) : null;
  return current.user === null ? h(SignIn, current) : h(Shell, { ...current, key: current.user });
}

function Sidebar(active: ActiveSession): VNode {
  const { user, canSignOut, isReadOnly, nodeId, version, clusterId, clusterName } = active;
  const name = active.displayName ?? user.replace(/^User:/, "");
  const { pathname } = useUrl();
  const [isOpen, setOpen] = useState(false);
  useEffect(() => setOpen(false), [pathname]);
  const links = SECTIONS.map((one) => {
    const isCurrent = `/${pathname.split("/")[1]}` === one.href;
    return a(
      { "href": one.href, "aria-current": isCurrent ? "page" : undefined },
      icon(one.icon),
      one.text,
    );
  });
  const logo = img({ src: "/assets/icon.svg", alt: "", width: 26, height: 26 });
  const brand = span(
    { class: "brand-text", title: `${clusterName ?? "Cluster"} (${clusterId})` },
    span("", clusterName ?? "Odradek"),
    span("muted", clusterId),
    isReadOnly && badge("Read-only"),
  );
  const toggle = {
    "aria-label": "Menu",
    "aria-expanded": isOpen,
    "onClick": () => setOpen(!isOpen),
  };
  return aside(
    { "class": classes("sidebar", isOpen && "open"), "aria-label": "Sidebar" },
    div(
      "brand-row",
      a({ class: "brand", href: "/" }, logo, brand),
      button(
        { type: "button", class: "button quiet square menu", ...toggle },
        icon(isOpen ? "close" : "menu"),
      ),
    ),
    button(
      { type: "button", class: "jump", onClick: showPalette },
      icon("search"),
      "Go to…",
      kbd("", "/"),
    ),
    nav({ "aria-label": "Sections" }, links),
    div(
      "account",
      div(
        "account-text",
        span({ class: "clipped", title: user }, canSignOut ? name : "No authentication"),
        span("muted", `Node ${nodeId} · v${version}`),
      ),
      iconButton("theme", "Switch theme", toggleTheme),
      canSignOut && iconButton("signOut", "Sign out", signOutOrExplain),
    ),
  );
}

function onShortcut(event: KeyboardEvent): void {
  const isTyping =
    event.target instanceof Element && event.target.matches("input, textarea, select");
  const isChord = event.key === "k" && (event.metaKey || event.ctrlKey);
  if (!(isChord || (event.key === "/" && !isTyping)) || document.querySelector("dialog")) return;
  event.preventDefault();
  showPalette();
}

function staleBanner(sinceMs: number | undefined): VNode | null {
  if (sinceMs === undefined) return null;
  const text = `Showing earlier data. This node has not responded since ${clockTime(sinceMs)}.`;
  return div({ class: "banner", role: "alert" }, notice("warning", text));
}

function Shell(active: ActiveSession): VNode {
  const content = pageAt(useUrl());
  const banner = staleBanner(useShared(unreachableSinceMs));
  const ref = useRef<HTMLElement>(null);
  useEffect(() => {
    addEventListener("keydown", onShortcut);
    return () => removeEventListener("keydown", onShortcut);
  }, []);
  // After a navigation, the keyboard and screen readers continue at the new page.
  // A deferred effect could close a dialog that the user has already opened there.
  useLayoutEffect(
    () => () => {
      closeDialog();
      scrollTo(0, 0);
      ref.current?.focus({ preventScroll: true });
    },
    [content.key],
  );
  return fragment(
    button(
      { type: "button", class: "button skip", onClick: () => ref.current?.focus() },
      "Skip to content",
    ),
    h(Sidebar, active),
    main({ ref, tabIndex: -1, class: classes(banner && "stale") }, banner, content, h(Tray, {})),
    h(DialogHost, {}),
  );
}
