// CSV as in RFC 4180, with any separator and line ending. It knows nothing about the columns.

/** Limits the cells of a row, too. A group id has at most 32,767 bytes. */
export const ROW_LENGTH_MAX = 65_536;

/** Above the 1,048,576 rows of a sheet, all of which a spreadsheet may save. */
export const LINES_MAX = 2_000_000;

export interface CsvRow {
  /** The line on which the row starts, from 1. */
  readonly line: number;
  /** The row as it is written. */
  readonly text: string;
  /** Unquoted cells are trimmed. Empty cells at the end are dropped. */
  readonly cells: readonly string[];
}

/** The separators that spreadsheets and databases write. */
export const SEPARATORS = [",", ";", "\t", "|"] as const;

/** The separator that a first line such as `sep=;` declares. */
export function declaredSeparator(text: string): string | undefined {
  return /^"?sep=([^\w"\r\n])"?[,;\t ]*(?:[\r\n]|$)/i.exec(text.slice(0, ROW_LENGTH_MAX))?.[1];
}

/** Skips empty rows. Throws SyntaxError, with the line, for a misplaced quote or beyond a limit. */
export function* csvRows(text: string, separator: string): Generator<CsvRow> {
  const cell = cellPattern(separator);
  for (let start = 0, line = 1; start < text.length;) {
    if (line > LINES_MAX) {
      throw new SyntaxError(
        `line ${line}: the file is longer than the limit of ${LINES_MAX} lines`,
      );
    }
    // The pattern sees no more than one row can have, plus its line ending.
    const window = text.slice(start, start + ROW_LENGTH_MAX + 2);
    const { cells, length, ending } = readRow(window, cell, line);
    const row = window.slice(0, length);
    while (cells.at(-1) === "") cells.pop();
    if (cells.length > 0) yield { line, text: row, cells };
    line += 1 + (row.match(/\r\n|\r|\n/g)?.length ?? 0);
    start += length + ending.length;
  }
}

/** A cell as `csvRows` reads it back, with any of `SEPARATORS`. */
export function csvCell(text: string): string {
  return /[",;\t|\r\n]|^\s|\s$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** Captures the quoted content, the unquoted content, and the line ending if the row ends. */
function cellPattern(separator: string): RegExp {
  const escaped = `\\u${separator.charCodeAt(0).toString(16).padStart(4, "0")}`;
  const blanks = `[^\\S\\r\\n${escaped}]*`;
  const quoted = `${blanks}"([^"]*(?:""[^"]*)*)"${blanks}`;
  const unquoted = `(?!${blanks}")([^\\r\\n${escaped}]*)`;
  return new RegExp(`(?:${quoted}|${unquoted})(?:${escaped}|(\\r\\n|\\r|\\n|$))`, "y");
}

function readRow(window: string, cell: RegExp, line: number) {
  const cells: string[] = [];
  cell.lastIndex = 0;
  for (;;) {
    const match = cell.exec(window);
    if (match === null) {
      const problem = `cell ${cells.length + 1} starts with a quote but does not end with one`;
      throw new SyntaxError(`line ${line}: ${problem}`);
    }
    const [, quoted, unquoted = "", ending] = match;
    cells.push(quoted?.replaceAll('""', '"') ?? unquoted.trim());
    if (ending === undefined) continue;
    const length = cell.lastIndex - ending.length;
    if (length <= ROW_LENGTH_MAX) return { cells, length, ending };
    const problem = `the row is longer than the limit of ${ROW_LENGTH_MAX} characters`;
    throw new SyntaxError(`line ${line}: ${problem}`);
  }
}
