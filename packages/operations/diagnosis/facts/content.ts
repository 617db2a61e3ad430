// The files of a report, as the diagnosis reads them.

/** Returns whether it keeps the line's content, which then counts against the memory budget. */
export type LineVisitor = (line: string) => boolean;

export interface ReportContent {
  /** Paths, as in the manifest. */
  readonly names: readonly string[];
  /** Undefined if the file is missing or too large. */
  text(name: string): Promise<string | undefined>;
  /** Streams the non-empty lines of a file. A missing file has none. */
  lines(name: string, visit: LineVisitor): Promise<void>;
}

export function contentInMemory(files: ReadonlyMap<string, Buffer | string>): ReportContent {
  return {
    names: [...files.keys()],
    text: async (name) => files.get(name)?.toString(),
    async lines(name, visit) {
      for (const line of files.get(name)?.toString().split("\n") ?? []) if (line) visit(line);
    },
  };
}

export async function matchingLines(
  content: ReportContent,
  name: string,
  patterns: readonly RegExp[],
): Promise<string[]> {
  const found: string[] = [];
  await content.lines(name, (line) => {
    const isMatch = patterns.some((pattern) => line.search(pattern) >= 0);
    if (isMatch) found.push(line);
    return isMatch;
  });
  return found;
}

/** The last line that is not blank; empty if there is none. */
export async function lastLineOf(content: ReportContent, name: string): Promise<string> {
  let last = "";
  await content.lines(name, (line) => {
    last = line.trimEnd() || last;
    return false;
  });
  return last;
}
