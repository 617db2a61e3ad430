// Reads the offsets CSV of `groups --reset-offsets`, also after a spreadsheet has saved it. The
// columns are [group,]topic,partition,offset, unless a header row names them in another order.

import { withoutFormulaGuards } from "@odradek/base/texts/csv_cell";
import { problemOfTopicName } from "@odradek/metadata/topic_names";
import { exceedsLimit, LARGE_INPUT_REMEDY } from "@odradek/operations/input_limits";
import { type CsvRow, declaredSeparator, ROW_LENGTH_MAX, readCsv, SEPARATORS } from "./csv.ts";
import { excerpt } from "./excerpt.ts";

export interface OffsetRow {
  /** Undefined if the file has no group column. */
  readonly groupId: string | undefined;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly line: number;
}

export interface OffsetsTable {
  readonly rows: readonly OffsetRow[];
  /** Rows above the data that are not a known header. The caller reports them. */
  readonly titles: readonly CsvRow[];
}

type Column = "group" | "topic" | "partition" | "offset";
/** By index; undefined for a column that is ignored. */
type Columns = readonly (Column | undefined)[];

/** The data starts within this many non-empty rows. */
const HEAD_ROWS = 20;
const OFFSETS_MAX = 500_000;
const PARTITION_MAX = 2 ** 31 - 1;
const DEFAULT_ORDER: readonly Column[] = ["group", "topic", "partition", "offset"];
const HEADER_NAMES: Readonly<Record<Column, RegExp>> = {
  group: /^(consumer)?group(id|name)?$/,
  topic: /^topic(name)?$/,
  partition: /^partition(id)?$/,
  offset: /^(new)?offset$/,
};

/** Throws SyntaxError with the line, the column and the value. */
export function parseOffsetsCsv(text: string): OffsetsTable {
  const declared = declaredSeparator(text);
  const titles: CsvRow[] = [];
  const rows = new Map<string, OffsetRow>();
  const names = new Map<string, string>();
  let columns: Columns | undefined;
  readCsv(text, declared ?? detectSeparator(text), (row) => {
    if (declared !== undefined && row.line === 1) return;
    if (columns !== undefined || isData(row) || titles.length === HEAD_ROWS) {
      columns ??= defaultColumns(row);
      addRow(rows, readRow(row, columns, names));
      if (exceedsLimit(rows.size, OFFSETS_MAX)) {
        fail(row, `the file exceeds the limit of ${OFFSETS_MAX} offsets; ${LARGE_INPUT_REMEDY}`);
      }
      return;
    }
    columns = headerColumns(row);
    if (columns === undefined) titles.push(row);
  });
  const [title] = titles;
  if (title !== undefined && columns === undefined)
    failShape(title, "[group,]topic,partition,offset");
  return { rows: [...rows.values()], titles };
}

/** The separator with which most of the first rows have enough cells. */
function detectSeparator(text: string): string {
  const scores = SEPARATORS.map((separator) => {
    let [score, rows] = [0, 0];
    try {
      readCsv(text.slice(0, ROW_LENGTH_MAX), separator, ({ cells }) => {
        if (++rows > 2 * HEAD_ROWS) return;
        if (cells.length > 1) score++;
        if (cells.length > 2 && cells.slice(0, -2).some(isTopicName)) score += HEAD_ROWS;
      });
    } catch (error) {
      // Quotes are misplaced with the wrong separator. The right one reports the error later.
      if (!(error instanceof SyntaxError)) throw error;
    }
    return score;
  });
  return SEPARATORS[scores.indexOf(Math.max(...scores))] ?? ",";
}

/** A row that could be mistyped data is not a title: skipping it would leave a partition out. */
function isData({ cells, text }: CsvRow): boolean {
  const hasNumberCell = cells.slice(1).some((cell) => /^['="+-]*\d[\d.,eE+]*"?$/.test(cell));
  return hasNumberCell || /[,;|\s]"?\d+"?(?:\s*[,;|]\s*|\s+)"?\d+\W*$/.test(text.slice(-100));
}

/** Undefined if the row is a title, or a header whose known names agree with the default order. */
function headerColumns(row: CsvRow): Columns | undefined {
  const named = row.cells.map((cell) => {
    const name = cell.toLowerCase().replaceAll(/[\s_.#-]/g, "");
    return DEFAULT_ORDER.find((column) => HEADER_NAMES[column].test(name));
  });
  const known = named.filter((column) => column !== undefined);
  if (known.length === 0 || row.cells.length < 3) return undefined;
  const isComplete = DEFAULT_ORDER.slice(1).every((column) => known.includes(column));
  // An unknown column could be the group, whose rows must not be applied to another group.
  const mayIgnoreRest =
    known.includes("group") || known.length === row.cells.filter(Boolean).length;
  if (isComplete && mayIgnoreRest && new Set(known).size === known.length) return named;
  const order = DEFAULT_ORDER.slice(-named.length);
  if (named.length <= 4 && named.every((one, i) => (one ?? order[i]) === order[i]))
    return undefined;
  return failShape(row, "a header with the columns [group,]topic,partition,offset");
}

/** From the first row of data. The table may start in a later column of the sheet. */
function defaultColumns(row: CsvRow): Columns {
  const first = row.cells.findIndex((cell) => cell !== "");
  // An empty cell before the topic may be a lost group, so it is read as one and rejected.
  const indent = first > 0 && row.cells.length - first === 3 ? first - 1 : first;
  const width = row.cells.length - indent;
  if (width !== 3 && width !== 4) failShape(row, "[group,]topic,partition,offset");
  return [...Array.from({ length: indent }, () => undefined), ...DEFAULT_ORDER.slice(-width)];
}

/** One copy of each name. A substring would retain the text of the whole file. */
function intern(names: Map<string, string>, name: string): string {
  const copy = names.get(name) ?? Buffer.from(name).toString();
  names.set(copy, copy);
  return copy;
}

function readRow(row: CsvRow, columns: Columns, names: Map<string, string>): OffsetRow {
  const { cells, line } = row;
  if (cells.length > columns.length || cells.length <= columns.findLastIndex(Boolean)) {
    failShape(row, `${columns.map((column) => column ?? "").join(",")} as in the rows above`);
  }
  const cell = (column: Column): string => cells[columns.indexOf(column)] ?? "";
  const integer = (column: Column, max: number): number => {
    const text = cell(column).trim();
    if (/^\d+$/.test(text) && Number(text) <= max) return Number(text);
    return fail(row, `${column} "${excerpt(text)}" ${problemOfInteger(text, max)}`);
  };
  const topic = intern(names, withoutFormulaGuards(cell("topic")).trim());
  if (!isTopicName(topic)) {
    const expected = "1 to 249 ASCII letters, digits, '.', '_' or '-'";
    fail(row, `topic "${excerpt(topic)}" is not a topic name; expected ${expected}`);
  }
  const hasGroup = columns.includes("group");
  const groupId = hasGroup ? intern(names, withoutFormulaGuards(cell("group"))) : undefined;
  if (groupId === "") fail(row, "the group is empty; name it in every row");
  const partition = integer("partition", PARTITION_MAX);
  // An offset beyond the log, such as Java's Long.MAX_VALUE, is reset to the end of the log.
  return { groupId, topic, partition, offset: integer("offset", Infinity), line };
}

/** Other notations are rejected, because `1,234` and `1.234` depend on the locale. */
function problemOfInteger(text: string, max: number): string {
  if (/^\d+$/.test(text)) return `is larger than the limit of ${max}`;
  if (/^[\d.,]+e[+-]?\d+$/i.test(text)) {
    return "may have lost digits to scientific notation; format the column as text and refill it";
  }
  const remedy = "in a spreadsheet, format the column as a number without separators or decimals";
  return `is not an integer of at least 0 in digits only; ${remedy}`;
}

function addRow(rows: Map<string, OffsetRow>, row: OffsetRow): void {
  const place = `${row.topic}-${row.partition}`;
  const earlier = rows.getOrInsert(`${place} ${row.groupId ?? ""}`, row);
  if (earlier.offset === row.offset) return;
  fail(row, `line ${earlier.line} has another offset for ${place}; remove one of the lines`);
}

function isTopicName(cell: string): boolean {
  return problemOfTopicName(cell) === undefined;
}

function failShape(row: CsvRow, expected: string): never {
  return fail(row, `expected ${expected}, found "${excerpt(row.text)}"`);
}

function fail({ line }: { readonly line: number }, problem: string): never {
  throw new SyntaxError(`line ${line}: ${problem}`);
}
