// Committed rows on disk: one SQLite database per instance, with a table per store partition. It is
// only a copy of the changelogs, so losing its last transactions in a power failure is harmless.

import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { Fault, reason } from "@odradek/base";
import {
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
}

const SETUP = `
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = NORMAL;
  PRAGMA cache_size = -16384;
  PRAGMA wal_autocheckpoint = 16384;
  CREATE TABLE IF NOT EXISTS checkpoints (
    id INTEGER PRIMARY KEY, name TEXT UNIQUE,
    topicId TEXT DEFAULT '', offset INTEGER DEFAULT 0, currentAtMs INTEGER DEFAULT 0
  )`;

export class StateDatabase {
  readonly #path: string;
  readonly #failed: (error: Fault) => void;
  readonly #sql: DatabaseSync;
  /** After an error, rows and checkpoints in memory may no longer match the file. */
  #error: Fault | undefined;

  /** `failed` gets every error, because a handler that reads state might catch it. */
  constructor(path: string, failed: (error: Fault) => void) {
    this.#path = path;
    this.#failed = failed;
    // Node.js 22 prints a warning when the module is loaded.
    const { DatabaseSync } = process.getBuiltinModule("node:sqlite");
    this.#sql = this.use(() => {
      mkdirSync(dirname(path), { recursive: true });
      return new DatabaseSync(path);
    });
    try {
      this.use((sql) => sql.exec(SETUP));
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** The names of the stored partitions. */
  get names(): string[] {
    const rows = this.use((sql) => sql.prepare("SELECT name FROM checkpoints").all());
    return rows.map(({ name }) => name as string);
  }

  open(name: string): DiskPartition {
    return this.transaction((sql) => {
      sql.prepare("INSERT OR IGNORE INTO checkpoints (name) VALUES (?)").run(name);
      const select = "SELECT id, topicId, offset, currentAtMs FROM checkpoints WHERE name = ?";
      const { id, ...checkpoint } = sql.prepare(select).get(name) ?? {};
      sql.exec(`
        CREATE TABLE IF NOT EXISTS rows${id} (
          key BLOB, time INTEGER, sequence INTEGER, timestamp INTEGER, due INTEGER, fires INTEGER,
          value BLOB, PRIMARY KEY (key, time, sequence)
        ) WITHOUT ROWID;
        CREATE INDEX IF NOT EXISTS due${id} ON rows${id} (due, key, time, sequence)
          WHERE due IS NOT NULL`);
      return new DiskPartition(
        this,
        prepare(sql, Number(id)),
        checkpoint as unknown as StoreCheckpoint,
      );
    });
  }

  drop(name: string): void {
    this.transaction((sql) => {
      const deleted = sql.prepare("DELETE FROM checkpoints WHERE name = ? RETURNING id").all(name);
      for (const { id } of deleted) sql.exec(`DROP TABLE rows${id}`);
    });
  }

  close(): void {
    this.#sql.close();
  }

  /** An error stops the instance, and `close` then rolls the transaction back. */
  transaction<T>(work: (sql: DatabaseSync) => T): T {
    return this.use((sql) => {
      sql.exec("BEGIN");
      const result = work(sql);
      sql.exec("COMMIT");
      return result;
    });
  }

  use<T>(work: (sql: DatabaseSync) => T): T {
    if (this.#error !== undefined) throw this.#error;
    try {
      return work(this.#sql);
    } catch (cause) {
      const remedy = reason(cause).includes("locked")
        ? "Give each instance its own stateDirectory"
        : "Check the volume. If the file is damaged, delete it: the changelogs restore it";
      const error = new Fault("disk", `Cannot use ${this.#path}: ${reason(cause)}. ${remedy}`, {
        cause,
      });
      this.#error = error;
      this.#failed(error);
      throw error;
    }
  }
}

type Statements = Record<
  "any" | "get" | "range" | "due" | "put" | "delete" | "clear" | "checkpoint",
  StatementSync
>;

function prepare(sql: DatabaseSync, id: number): Statements {
  const table = `rows${id}`;
  // Some versions of Node.js bind an empty buffer as NULL.
  const blob = "ifnull(?, x'')";
  const byId = `key = ${blob} AND time = ? AND sequence = ?`;
  const dueOrder = "due, key, time, sequence";
  return {
    any: sql.prepare(`SELECT 1 FROM ${table} LIMIT 1`),
    get: sql.prepare(`SELECT timestamp, due, fires, value FROM ${table} WHERE ${byId}`),
    range: sql.prepare(`
      SELECT * FROM ${table} WHERE key = ${blob} AND (time, sequence) >= (?, ?) AND time <= ?
      ORDER BY time, sequence LIMIT ?`),
    due: sql.prepare(`
      SELECT * FROM ${table} WHERE due IS NOT NULL AND (${dueOrder}) > (?, ${blob}, ?, ?)
      ORDER BY ${dueOrder} LIMIT ?`),
    put: sql.prepare(`REPLACE INTO ${table} VALUES (${blob}, ?, ?, ?, ?, ?, ${blob})`),
    delete: sql.prepare(`DELETE FROM ${table} WHERE ${byId}`),
    clear: sql.prepare(`DELETE FROM ${table}`),
    checkpoint: sql.prepare(`
      UPDATE checkpoints SET topicId = :topicId, offset = :offset, currentAtMs = :currentAtMs
      WHERE id = ${id}`),
  };
}

export class DiskPartition {
  /** The checkpoint that was stored when the partition was opened. */
  readonly checkpoint: StoreCheckpoint;
  readonly #database: StateDatabase;
  readonly #statements: Statements;

  constructor(database: StateDatabase, statements: Statements, checkpoint: StoreCheckpoint) {
    this.#database = database;
    this.#statements = statements;
    this.checkpoint = checkpoint;
  }

  get isEmpty(): boolean {
    return this.#database.use(() => this.#statements.any.get()) === undefined;
  }

  get({ key, time, sequence }: RowId): RowEntry | undefined {
    const found = this.#database.use(() => this.#statements.get.get(toBytes(key), time, sequence));
    return found && entryOf(found);
  }

  range({ key, time, sequence }: RowId, to: number, limit: number): StateRow[] {
    const values = [toBytes(key), time, sequence, to, limit === NEVER ? -1 : limit];
    return this.#database.use(() => this.#statements.range.all(...values)).map(rowOf);
  }

  /** The next rows in the order of due time and id. */
  dueAfter(row: StateRow | undefined, limit: number): StateRow[] {
    const after = row
      ? [row.entry.due, toBytes(row.key), row.time, row.sequence]
      : [-1, null, 0, 0];
    return this.#database.use(() => this.#statements.due.all(...after, limit)).map(rowOf);
  }

  write(changes: RowChange[], checkpoint: StoreCheckpoint): void {
    const statements = this.#statements;
    this.#database.transaction(() => {
      // In key order, each page is written once.
      for (const { key, time, sequence, entry } of changes.sort(compareIds)) {
        if (entry === undefined) {
          statements.delete.run(toBytes(key), time, sequence);
          continue;
        }
        const { timestamp, fires, value } = entry;
        const due = entry.due === NEVER ? null : entry.due;
        statements.put.run(toBytes(key), time, sequence, timestamp, due, +fires, toBytes(value));
      }
      statements.checkpoint.run({ ...checkpoint });
    });
  }

  clear(checkpoint: StoreCheckpoint): void {
    this.#database.transaction(() => {
      this.#statements.clear.run();
      this.#statements.checkpoint.run({ ...checkpoint });
    });
  }
}

function entryOf({ value, timestamp, due, fires }: Record<string, unknown>): RowEntry {
  return {
    value: toBinary(value as Uint8Array),
    timestamp: timestamp as number,
    due: (due as number | null) ?? NEVER,
    fires: fires === 1,
  };
}

function rowOf(columns: Record<string, unknown>): StateRow {
  const { key, time, sequence } = columns as { key: Uint8Array; time: number; sequence: number };
  return { key: toBinary(key), time, sequence, entry: entryOf(columns) };
}
