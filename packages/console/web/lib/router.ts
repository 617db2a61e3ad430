// Keeps the view in the URL: the page in its path, and searches, orders and filters in its query.

import { withBasePath, withoutBasePath } from "./base_path.ts";
import { SharedValue, useShared } from "./store.ts";

type UrlParams = Readonly<Record<string, string | number | undefined>>;

const current = new SharedValue(withoutBasePath(location.href));

addEventListener("popstate", () => current.set(withoutBasePath(location.href)));
addEventListener("click", (event) => {
  const link = event.target instanceof Element ? event.target.closest("a") : null;
  const isModified = event.metaKey || event.ctrlKey || event.shiftKey || event.altKey;
  if (!link?.getAttribute("href")?.startsWith("/") || isModified) return;
  event.preventDefault();
  const { pathname, search } = withoutBasePath(link.href);
  // Such a link opens a part of the page, which is no step for the Back button.
  (link.hasAttribute("data-replace") ? replaceUrl : navigate)(pathname + search);
});

export function useUrl(): URL {
  return useShared(current);
}

export function currentPath(): string {
  return current.value.pathname;
}

export function navigate(path: string): void {
  history.pushState(null, "", withBasePath(path));
  current.set(withoutBasePath(location.href));
}

/** The current URL with these parameters changed. Undefined and "" remove one. */
export function withParams(params: UrlParams, base: string = current.value.href): string {
  const url = new URL(base, location.href);
  for (const [key, value] of Object.entries(params)) {
    if (value === undefined || value === "") url.searchParams.delete(key);
    else url.searchParams.set(key, String(value));
  }
  return url.pathname + url.search;
}

/** Changes parameters without adding an entry to the history. */
export function setParams(params: UrlParams): void {
  replaceUrl(withParams(params));
}

export function replaceUrl(path: string): void {
  history.replaceState(null, "", withBasePath(path));
  current.set(withoutBasePath(location.href));
}

/** Undefined unless the parameter is a non-negative integer. */
export function integerParam({ searchParams }: URL, key: string): number | undefined {
  const text = searchParams.get(key) ?? "";
  return /^\d{1,15}$/.test(text) ? Number(text) : undefined;
}

export function choiceParam<const T extends string>(
  { searchParams }: URL,
  key: string,
  choices: readonly T[],
): T | undefined {
  return choices.find((choice) => choice === searchParams.get(key));
}

export function topicUrl(topic: string, tab = ""): string {
  return `/topics/${encodeURIComponent(topic)}${tab && `/${tab}`}`;
}

/** A group id or subject can be any string, even `..`, so it cannot be a path segment. */
export function groupUrl(groupId: string): string {
  return withParams({ id: groupId }, "/groups");
}

export function subjectUrl(subject: string): string {
  return withParams({ subject }, "/schemas");
}
