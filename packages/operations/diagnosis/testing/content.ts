// A report whose files are given as texts.

import type { ReportContent } from "../facts/content.ts";

export function contentOf(files: Readonly<Record<string, string>>): ReportContent {
  const bytes = async (name: string) =>
    files[name] === undefined ? undefined : Buffer.from(files[name]);
  return {
    names: Object.keys(files),
    bytes,
    text: async (name) => (await bytes(name))?.toString(),
  };
}
