// The files of the page, as a fixed table that is built once: a request never names a path on disk.
// A clone serves the TypeScript sources without their types, an installed package one bundled file.

import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { stripTypeScriptTypes } from "node:module";
import { extname } from "node:path";
import { gzipSync } from "node:zlib";

export interface WebAsset {
  readonly contentType: string;
  readonly bytes: Uint8Array;
  readonly gzipped: Uint8Array;
  readonly etag: string;
}

export interface WebAssets {
  /** By URL path, without the base path. */
  readonly files: ReadonlyMap<string, WebAsset>;
  readonly page: WebAsset;
  /** The SHA-256 of the import map, in Base64. */
  readonly scriptHash: string;
}

const JAVASCRIPT = "text/javascript; charset=utf-8";
const CONTENT_TYPES: Readonly<Record<string, string>> = {
  ".ts": JAVASCRIPT,
  ".js": JAVASCRIPT,
  ".css": "text/css; charset=utf-8",
  ".svg": "image/svg+xml",
};
const LIBRARIES = { "preact": "/assets/preact.js", "preact/hooks": "/assets/hooks.js" };
/** The modules of other packages that the page imports. They must import nothing themselves. */
const SHARED = { "@odradek/base/texts/units": "/assets/base/units.ts" };

/** `basePath` precedes every URL in the page. */
export async function loadAssets(basePath = ""): Promise<WebAssets> {
  const here = import.meta.url;
  const folder = new URL("../web/", here);
  const files = new Map<string, WebAsset>();
  for (const path of await readdir(folder, { recursive: true })) {
    const contentType = CONTENT_TYPES[extname(path)];
    if (contentType === undefined || path.endsWith("_test.ts")) continue;
    const source = await readFile(new URL(path, folder), "utf8");
    const text = path.endsWith(".ts") ? stripTypeScriptTypes(source) : source;
    files.set(`/assets/${path}`, assetOf(text, contentType));
  }
  const mapped = Object.entries({ ...LIBRARIES, ...(here.endsWith(".ts") && SHARED) });
  for (const [name, path] of mapped) {
    const source = await readFile(new URL(import.meta.resolve(name)), "utf8");
    const text = path.endsWith(".ts") ? stripTypeScriptTypes(source) : source;
    files.set(path, assetOf(text.replace(/\/\/# sourceMappingURL=.*/, ""), JAVASCRIPT));
  }
  const imports = mapped.map(([name, path]) => [name, basePath + path]);
  const importMap = JSON.stringify({ imports: Object.fromEntries(imports) });
  const modules = [...files].flatMap(([path, one]) => (one.contentType === JAVASCRIPT ? path : []));
  const html = pageHtml({ basePath, importMap, entry: `/assets/main${extname(here)}`, modules });
  return { files, page: assetOf(html, "text/html; charset=utf-8"), scriptHash: sha256(importMap) };
}

interface PageParts {
  readonly basePath: string;
  readonly importMap: string;
  readonly entry: string;
  readonly modules: readonly string[];
}

/** Preloading saves the browser a round trip for each level of imports. */
function pageHtml({ basePath, importMap, entry, modules }: PageParts): string {
  return `<!doctype html>
<html lang="en" data-base-path="${basePath}">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Odradek</title>
<link rel="icon" href="${basePath}/assets/icon.svg">
<link rel="stylesheet" href="${basePath}/assets/main.css">
<script type="importmap">${importMap}</script>
${modules.map((path) => `<link rel="modulepreload" href="${basePath}${path}">`).join("\n")}
<script type="module" src="${basePath}${entry}"></script>
</head>
<body>
<div id="fallback">
<p><strong>The Odradek console has not loaded.</strong> It needs JavaScript.</p>
<p>Behind a reverse proxy, set <code>odradek.console.public.url</code> on the node to the URL at
which you open the console, with its scheme, port and path.</p>
</div>
</body>
</html>
`;
}

function assetOf(text: string, contentType: string): WebAsset {
  const bytes = Buffer.from(text);
  return { contentType, bytes, gzipped: gzipSync(bytes), etag: `W/"${sha256(text)}"` };
}

function sha256(text: string): string {
  return createHash("sha256").update(text).digest("base64");
}
