// A report whose files are given as texts.

import { contentInMemory, type ReportContent } from "../facts/content.ts";

export function contentOf(files: Readonly<Record<string, string>>): ReportContent {
  return contentInMemory(new Map(Object.entries(files)));
}
