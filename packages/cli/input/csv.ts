// Reads CSV with any separator and line ending. It knows nothing about the columns.

import { CsvError, type Info, parse } from "csv-parse/sync";

/** A group id has at most 32,767 bytes. */
export const ROW_LENGTH_MAX = 65_536;

/** Above the 1,048,576 rows of a sheet, all of which a spreadsheet may save. */
export const LINES_MAX = 2_000_000;

/** Above the 16,384 columns of a sheet. Further separators count towards the length of the row. */
const CELLS_MAX = 20_000;

export interface CsvRow {
  /** The line on which the row starts, from 1. */
  readonly line: number;
  /** The row as it is written. */
  readonly text: string;
  /** Unquoted cells are trimmed. Empty cells at the end are dropped. */
  readonly cells: readonly string[];
}

interface RawRow {
  readonly record: string[];
  /** Includes the empty lines before the row. */
  readonly raw: string;
}

/** The separators that spreadsheets and databases write. */
export const SEPARATORS = [",", ";", "\t", "|"] as const;

/** The separator that a first line such as `sep=;` declares. */
export function declaredSeparator(text: string): string | undefined {
  return /^"?sep=([^\w"\r\n])"?[,;\t ]*(?:[\r\n]|$)/i.exec(text.slice(0, ROW_LENGTH_MAX))?.[1];
}

/** Skips empty rows. Throws SyntaxError, with the line, for a misplaced quote or beyond a limit. */
export function readCsv(text: string, separator: string, visit: (row: CsvRow) => void): void {
  // The parser reports only a row's last line, and counts a quoted CRLF twice.
  let rowLines = 0;
  const onRow = ({ record: cells, raw }: RawRow, { empty_lines }: Info): null => {
    const line = 1 + rowLines + empty_lines;
    if (line > LINES_MAX) {
      throw new SyntaxError(
        `line ${line}: the file is longer than the limit of ${LINES_MAX} lines`,
      );
    }
    while (cells.at(-1) === "") cells.pop();
    const row = raw.trim();
    if (cells.length > 0) visit({ line, text: row, cells });
    rowLines += 1 + (row.match(/\r\n|\r|\n/g)?.length ?? 0);
    return null;
  };
  try {
    parse(text, {
      delimiter: separator,
      record_delimiter: ["\r\n", "\n", "\r"],
      ignore_last_delimiters: CELLS_MAX,
      max_record_size: ROW_LENGTH_MAX,
      raw: true,
      relax_column_count: true,
      relax_quotes: true,
      skip_empty_lines: true,
      trim: true,
      // The declared type ignores `raw`.
      on_record: onRow as never,
    });
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    const problem =
      error.code === "CSV_MAX_RECORD_SIZE"
        ? `the row is longer than the limit of ${ROW_LENGTH_MAX} bytes, or a quote is not closed`
        : `cell ${Number(error["index"]) + 1} starts with a quote but does not end with one`;
    throw new SyntaxError(`line ${1 + rowLines + Number(error["empty_lines"])}: ${problem}`);
  }
}
