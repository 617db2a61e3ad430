// Finds references to files and anchors that do not exist. External URLs are not checked.

import { posix } from "node:path";
import { unescape as unescapeUrl } from "node:querystring";
import type { Source } from "../sources.ts";
import { anchorsOf, type Link, lineAt, linksOf } from "./markdown.ts";

const EXTERNAL = /^([a-z][a-z0-9+.-]*:|\/\/)/i;
/** A page named in a message, comment or alert. The lookbehind excludes URLs and longer paths. */
const MENTION = /(?<![\w./-])(?:docs\/[\w/-]+\.md(?:#[\w-]+)?|[A-Z]+\.md#[\w-]+)/g;

export class LinkChecker {
  readonly #anchors: ReadonlyMap<string, ReadonlySet<string>>;
  readonly #exists: (path: string) => boolean;

  /** `exists` receives paths from the repository root. */
  constructor(pages: readonly Source[], exists: (path: string) => boolean) {
    this.#anchors = new Map(pages.map(({ path, text }) => [path, anchorsOf(text)]));
    this.#exists = exists;
  }

  /** Checks the links of a page, which are relative to its folder. */
  checkPage({ path, text }: Source): string[] {
    return linksOf(text)
      .filter(({ target }) => !EXTERNAL.test(target))
      .flatMap((link) => this.#check(path, link, posix.dirname(path)));
  }

  /** Checks the pages that another kind of file names by their path from the root. */
  checkMentions({ path, text }: Source): string[] {
    return [...text.matchAll(MENTION)].flatMap(({ 0: target, index }) =>
      this.#check(path, { target, line: lineAt(text, index) }, "."),
    );
  }

  #check(from: string, { target, line }: Link, folder: string): string[] {
    const [file = "", anchor = ""] = target.split("#").map((part) => unescapeUrl(part));
    const path = file === "" ? from : posix.join(file.startsWith("/") ? "." : folder, file);
    const broken = `${from}:${line}: broken link ${target}`;
    if (path.split("/")[0] === "..") return [`${broken}: it leaves the repository`];
    if (!this.#exists(path)) return [`${broken}: ${path} does not exist`];
    // Only pages have known anchors; other files have line anchors such as #L10.
    if (anchor === "" || (this.#anchors.get(path)?.has(anchor) ?? true)) return [];
    return [`${broken}: ${path} has no such heading`];
  }
}
