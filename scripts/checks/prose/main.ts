// Checks the wording of pages and new source files, the links in all files, and each page's size.

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { report, root, type Source, sources } from "../sources.ts";
import { LinkChecker } from "./links.ts";
import { GENERATED } from "./markdown.ts";
import { checkComments, checkWords } from "./wording.ts";

const CODE = /\.(ts|mjs)$/;
const CODE_FOLDERS = ["packages", "scripts", "test"];
/** Besides pages and code, these files can refer to the manual. */
const OTHER_ENDINGS = [".yaml", ".yml", ".tpl", ".txt", ".json", ".sh", ".py", "Dockerfile"];
/** The checks and their tests quote rejected words and pages that do not exist. */
const EXEMPT = /^scripts\/checks\/(prose\/(wording|\w+_test)|named_files_test)\.ts$/;
const PAGE_BYTES_MAX = 14_000;

export interface Repository {
  readonly files: readonly Source[];
  /** Source files that predate the formatter. Only their links are checked. */
  readonly oldFiles: ReadonlySet<string>;
  readonly exists: (path: string) => boolean;
}

export function checkProse({ files, oldFiles, exists }: Repository): string[] {
  const isPage = ({ path }: Source): boolean => path.endsWith(".md");
  const links = new LinkChecker(files.filter(isPage), exists);
  return files.flatMap((file) => {
    if (EXEMPT.test(file.path)) return [];
    if (isPage(file)) return [...checkWords(file), ...links.checkPage(file)];
    const isCode = CODE.test(file.path) && CODE_FOLDERS.includes(file.path.split("/")[0] ?? "");
    const isNew = isCode && !oldFiles.has(file.path);
    return [
      ...(isNew ? [...checkWords(file), ...checkComments(file)] : []),
      ...links.checkMentions(file),
    ];
  });
}

/** Generated text does not count. The configuration reference is generated as a whole. */
export function checkSizes(files: readonly Source[]): string[] {
  const pages = files.filter(({ path }) => /^docs\/(?!reference\/configuration).*\.md$/.test(path));
  return pages.flatMap(({ path, text }) => {
    const bytes = Buffer.byteLength(text.replace(GENERATED, ""));
    if (bytes <= PAGE_BYTES_MAX) return [];
    return [`${path} has ${bytes} bytes: shorten it to ${PAGE_BYTES_MAX}`];
  });
}

function readOldFiles(): Set<string> {
  const list = readFileSync(join(root, "scripts", "checks", "unformatted.json"), "utf8");
  const patterns: readonly string[] = JSON.parse(list).formatter.includes;
  return new Set(patterns.filter((one) => one.startsWith("!")).map((one) => one.slice(1)));
}

if (import.meta.main) {
  const files = await sources(".", [".md", ".ts", ".mjs", ...OTHER_ENDINGS]);
  const exists = (path: string): boolean => existsSync(join(root, path));
  const problems = checkProse({ files, oldFiles: readOldFiles(), exists });
  report("prose", [...problems, ...checkSizes(files)]);
}
