// The path under which a reverse proxy serves the console. Pages use paths without it, such as
// `/topics`; it is added where a path reaches the browser.

function basePath(): string {
  return document.documentElement.dataset["basePath"] ?? "";
}

export function withBasePath(path: string): string {
  return basePath() + path;
}

/** A browser that bypasses the proxy may open a URL without the base path. */
export function withoutBasePath(href: string): URL {
  const url = new URL(href);
  const base = basePath();
  if (`${url.pathname}/`.startsWith(`${base}/`)) url.pathname = url.pathname.slice(base.length);
  return url;
}
