// The SQLite table of one store partition. Every read verifies the checksum of its row.

import type { DatabaseSync, StatementSync } from "node:sqlite";
import { Fault } from "@odradek/base";
import { checksumOf } from "./checksum.ts";
import {
  type Binary,
  compareIds,
  NEVER,
  type RowChange,
  type RowEntry,
  type RowId,
  type StateRow,
  toBinary,
  toBytes,
} from "./row.ts";

export interface StoreCheckpoint {
  /** The id of the changelog topic. */
  topicId: string;
  /** The rows include all committed changelog records before this offset. */
  offset: number;
  /** Epoch ms at which the rows last lacked no deletion. */
  currentAtMs: number;
  /** The sum of the rows' checksums, as a signed 32-bit integer. */
  checksum: number;
}

/** Runs statements, and reports their errors to the instance. */
export interface SqlAccess {
  /** The ids of the partitions whose indexes have not been compared with their rows yet. */
  readonly unverified: ReadonlySet<number>;
  use<T>(work: (sql: DatabaseSync) => T): T;
  transaction<T>(work: (sql: DatabaseSync) => T): T;
}

type Columns = Record<string, unknown>;
type Statements = Record<
  | "get"
  | "damagedNeighbour"
  | "range"
  | "keys"
  | "due"
  | "dueUpTo"
  | "put"
  | "delete"
  | "clear"
  | "checkpoint"
  | "anyTail"
  | "putTail"
  | "deleteTail"
  | "clearTails",
  StatementSync
>;

/**
 * A row of just over a third or half of a 4 KiB page wastes the rest. Such a value is split into a
 * head, of which four fill a page, and a tail in a second table.
 */
const SPLIT = { bytesMin: 1200, bytesMax: 2900, headBytes: 900 };

function prepare(sql: DatabaseSync, id: number): Statements {
  const table = `state${id}`;
  // Some versions of Node.js bind an empty buffer as NULL.
  const blob = "ifnull(?, x'')";
  const byId = `key = ${blob} AND time = ? AND sequence = ?`;
  const dueOrder = "due, key, time, sequence";
  const entry = "timestamp, due, fires, checksum, value";
  const tails = `${table}_tails`;
  const value = `iif(length(value) = ${SPLIT.headBytes},
    CAST(value || ifnull((SELECT tail FROM ${tails} WHERE owner = id), '') AS BLOB), value)`;
  const whole = `timestamp, due, fires, checksum, ${value} AS value`;
  const owner = `(SELECT id FROM ${table} WHERE ${byId})`;
  const neighbour = (comparison: string, order: string): string => `
    SELECT 1 FROM (
      SELECT id, key, time, sequence FROM ${table}
      WHERE (key, time, sequence) ${comparison} (ifnull(:key, x''), :time, :sequence)
      ORDER BY key ${order}, time ${order}, sequence ${order} LIMIT 1
    ) i
    WHERE (key, time, sequence) IS NOT (SELECT key, time, sequence FROM ${table} WHERE id = i.id)`;
  // WITHOUT ROWID would give each value above a quarter of a page its own overflow page.
  sql.exec(`
    CREATE TABLE IF NOT EXISTS ${table} (
      key BLOB, time INTEGER, sequence INTEGER, timestamp INTEGER, due INTEGER, fires INTEGER,
      checksum INTEGER, value BLOB, id INTEGER PRIMARY KEY, UNIQUE (key, time, sequence)
    );
    CREATE TABLE IF NOT EXISTS ${tails} (owner INTEGER PRIMARY KEY, tail BLOB);
    CREATE INDEX IF NOT EXISTS ${table}_due ON ${table} (${dueOrder}) WHERE due IS NOT NULL`);
  return {
    get: sql.prepare(`SELECT ${whole} FROM ${table} WHERE ${byId}`),
    damagedNeighbour: sql.prepare(`${neighbour("<", "DESC")} UNION ALL ${neighbour(">", "ASC")}`),
    // With a bare parameter as its limit, SQLite would compile the statement for every call.
    range: sql.prepare(`
      SELECT time, sequence, ${whole} FROM ${table}
      WHERE key = ${blob} AND (time, sequence) >= (?, ?) AND time <= ?
      ORDER BY time, sequence LIMIT +?`),
    keys: sql.prepare(`SELECT DISTINCT key FROM ${table} WHERE key >= ${blob} ORDER BY 1 LIMIT ?`),
    due: sql.prepare(`
      SELECT key, time, sequence, ${whole} FROM ${table}
      WHERE due IS NOT NULL AND (${dueOrder}) > (?, ${blob}, ?, ?)
      ORDER BY ${dueOrder} LIMIT ?`),
    dueUpTo: sql.prepare(`
      SELECT key, time, sequence, ${whole} FROM ${table}
      WHERE due IS NOT NULL AND (${dueOrder}) <= (?, ${blob}, ?, ?)
      ORDER BY ${dueOrder.replace(/\w+/g, "$& DESC")} LIMIT 1`),
    put: sql.prepare(`
      INSERT INTO ${table} VALUES (${blob}, ?, ?, ?, ?, ?, ?, ${blob}, NULL)
      ON CONFLICT DO UPDATE SET (${entry}) = (${entry.replace(/\w+/g, "excluded.$&")})`),
    delete: sql.prepare(`DELETE FROM ${table} WHERE ${byId}`),
    clear: sql.prepare(`DELETE FROM ${table}`),
    anyTail: sql.prepare(`SELECT 1 FROM ${tails} LIMIT 1`),
    putTail: sql.prepare(`REPLACE INTO ${tails} VALUES (${owner}, ?)`),
    deleteTail: sql.prepare(`DELETE FROM ${tails} WHERE owner = ${owner}`),
    clearTails: sql.prepare(`DELETE FROM ${tails}`),
    checkpoint: sql.prepare(`
      UPDATE partitions SET (topicId, offset, currentAtMs, checksum) =
      (:topicId, :offset, :currentAtMs, :checksum) WHERE id = ${id}`),
  };
}

export class DiskPartition {
  /** The checkpoint that was stored when the partition was opened. */
  readonly checkpoint: StoreCheckpoint;
  readonly #database: SqlAccess;
  readonly #id: number;
  readonly #statements: Statements;

  constructor(database: SqlAccess, id: number, checkpoint: StoreCheckpoint) {
    this.#database = database;
    this.#id = id;
    this.#statements = database.use((sql) => prepare(sql, id));
    this.checkpoint = checkpoint;
  }

  get(id: RowId): RowEntry | undefined {
    return this.#database.use(() => {
      const found = this.#statements.get.get(toBytes(id.key), id.time, id.sequence);
      if (found === undefined) this.#checkNeighbours(id);
      return found && verified(id, found);
    });
  }

  range({ key, time, sequence }: RowId, to: number, limit: number): StateRow[] {
    const values = [toBytes(key), time, sequence, to, limit === NEVER ? -1 : limit];
    return this.#database.use(() => {
      const rows = this.#statements.range.all(...values).map((columns) => rowOf(columns, key));
      for (const end of [{ key, time, sequence }, ...rows.slice(-1)]) this.#checkNeighbours(end);
      return rows;
    });
  }

  keysFrom(first: Binary, limit: number): Binary[] {
    return this.#database.use(() =>
      this.#statements.keys.all(toBytes(first), limit).map(({ key }) => binaryOf(key)),
    );
  }

  /** The next rows in the order of due time and id. */
  dueAfter(row: StateRow | undefined, limit: number): StateRow[] {
    const after = row
      ? [row.entry.due, toBytes(row.key), row.time, row.sequence]
      : [-1, null, 0, 0];
    return this.#database.use(() => {
      // As in `#checkNeighbours`: this verifies the entry before the first result.
      for (const columns of this.#statements.dueUpTo.all(...after)) rowOf(columns);
      return this.#statements.due.all(...after, limit).map((columns) => rowOf(columns));
    });
  }

  write(changes: RowChange[], checkpoint: StoreCheckpoint): void {
    const statements = this.#statements;
    this.#database.transaction(() => {
      const hasTails = statements.anyTail.get() !== undefined;
      // In key order, each page of the index is written once.
      for (const change of changes.sort(compareIds)) {
        const { time, sequence, entry } = change;
        const key = toBytes(change.key);
        const value = toBytes(entry?.value ?? "");
        const isSplit = value.length >= SPLIT.bytesMin && value.length <= SPLIT.bytesMax;
        if (hasTails && !isSplit) statements.deleteTail.run(key, time, sequence);
        if (entry === undefined) {
          statements.delete.run(key, time, sequence);
          continue;
        }
        const { timestamp, fires } = entry;
        const head = isSplit ? value.subarray(0, SPLIT.headBytes) : value;
        const due = entry.due === NEVER ? null : entry.due;
        const checksum = checksumOf(change, entry);
        statements.put.run(key, time, sequence, timestamp, due, +fires, checksum, head);
        if (isSplit) statements.putTail.run(key, time, sequence, value.subarray(head.length));
      }
      statements.checkpoint.run({ ...checkpoint });
    });
  }

  clear(checkpoint: StoreCheckpoint): void {
    this.#database.transaction(() => {
      this.#statements.clear.run();
      this.#statements.clearTails.run();
      this.#statements.checkpoint.run({ ...checkpoint });
    });
  }

  /** A binary search or a scan that a damaged index entry has misled ends beside that entry. */
  #checkNeighbours({ key, time, sequence }: RowId): void {
    if (!this.#database.unverified.has(this.#id)) return;
    if (!this.#statements.damagedNeighbour.get({ key: toBytes(key), time, sequence })) return;
    throw new Fault("corrupt", "an index does not match its row");
  }
}

export function rowOf(columns: Columns, key = binaryOf(columns["key"])): StateRow {
  const { time, sequence } = columns as { time: number; sequence: number };
  return { key, time, sequence, entry: verified({ key, time, sequence }, columns) };
}

function verified(id: RowId, { value, timestamp, due, fires, checksum }: Columns): RowEntry {
  const entry = {
    value: binaryOf(value),
    timestamp: timestamp as number,
    due: (due as number | null) ?? NEVER,
    fires: fires === 1,
  };
  // The tables of format 1 lack the column.
  if (checksum === undefined || checksum === checksumOf(id, entry)) return entry;
  throw new Fault("corrupt", "a row does not match its checksum");
}

function binaryOf(column: unknown): Binary {
  if (ArrayBuffer.isView(column)) return toBinary(column as Uint8Array);
  throw new Fault("corrupt", "a row has a column of the wrong type");
}
