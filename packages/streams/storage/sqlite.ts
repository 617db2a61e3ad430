// Committed rows on disk: one SQLite database per instance, with a table per store partition. It is
// only a copy of the changelogs, so it may lose its last transactions, and is deleted if damaged.

import { mkdirSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { Fault, reason } from "@odradek/base";
import { checksumOf } from "./checksum.ts";
import { DiskPartition, rowOf, type SqlAccess, type StoreCheckpoint } from "./disk_partition.ts";
import { FORMAT_VERSIONS } from "./formats.ts";
import { NEVER, type RowId, toBytes } from "./row.ts";

/** "ODRS" in ASCII. */
const APPLICATION_ID = 0x4f445253;
const SETUP = `
  PRAGMA auto_vacuum = INCREMENTAL;
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = NORMAL;
  PRAGMA cache_size = -16384;
  PRAGMA journal_size_limit = 0;
  PRAGMA application_id = ${APPLICATION_ID};
  PRAGMA user_version = ${FORMAT_VERSIONS.sqlite};
  CREATE TABLE IF NOT EXISTS partitions (
    id INTEGER PRIMARY KEY, name TEXT UNIQUE, topicId TEXT DEFAULT '',
    offset INTEGER DEFAULT 0, currentAtMs INTEGER DEFAULT 0, checksum INTEGER DEFAULT 0
  )`;
/** SQLITE_ERROR, as for a changed schema; SQLITE_CORRUPT, SQLITE_CONSTRAINT and SQLITE_NOTADB. */
const DAMAGE_CODES = [1, 11, 19, 26];
const MIGRATION_ROWS = 1000;
const VERIFICATION_ROWS = 256;
const SHRINK_PAGES_MAX = 8192;
const WAL_PAGES = { min: 1000, max: 16384 };

/** The file is deleted when the database closes, so a new instance rebuilds it. */
export class DamagedDatabase extends Fault {}

export class StateDatabase implements SqlAccess {
  readonly unverified = new Set<number>();
  readonly #path: string;
  readonly #failed: (error: Fault) => void;
  readonly #sql: DatabaseSync;
  /** After an error, rows and checkpoints in memory may no longer match the file. */
  #error: Fault | undefined;

  /** `failed` gets every error, because a handler that reads state might catch it. */
  constructor(path: string, failed: (error: Fault) => void) {
    this.#path = path;
    this.#failed = failed;
    // Loaded on demand, since state in memory does not need it.
    const { DatabaseSync } = process.getBuiltinModule("node:sqlite");
    this.#sql = this.use(() => {
      mkdirSync(dirname(path), { recursive: true });
      return new DatabaseSync(path);
    });
    try {
      this.use((sql) => {
        sql.exec("PRAGMA locking_mode = EXCLUSIVE");
        const version = Number(this.#value("PRAGMA user_version"));
        if (version > FORMAT_VERSIONS.sqlite)
          throw new Fault("corrupt", `it has format ${version}`);
        sql.exec(SETUP);
        for (const { id } of this.#all("SELECT id FROM partitions"))
          this.unverified.add(Number(id));
      });
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** The names of the stored partitions. */
  get names(): string[] {
    return this.#all("SELECT name FROM partitions").map(({ name }) => name as string);
  }

  /** Checks the list of partitions, and upgrades the file in steps. */
  *prepare(): Generator<void> {
    const tables = this.#all(
      "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT GLOB 'state*'",
    );
    for (const { name } of tables) {
      yield this.use(() => {
        const result = this.#value(`PRAGMA integrity_check(${name})`);
        if (result !== "ok") throw new Fault("corrupt", `${result}`.slice(0, 200));
      });
    }
    if (!tables.some(({ name }) => name === "checkpoints")) return;
    for (const old of this.#all("SELECT * FROM checkpoints")) yield* this.#migrate(old);
    // This also enables auto_vacuum.
    this.use((sql) => sql.exec("DROP TABLE checkpoints; VACUUM"));
  }

  /**
   * No checksum reveals a row that a damaged index hides, so this looks up each row in the indexes.
   * The database may be used between its short steps.
   */
  *verify(): Generator<void> {
    for (const id of this.unverified) {
      const table = `state${id}`;
      const last = Number(this.#value(`SELECT max(id) FROM ${table}`));
      const same = "key = r.key AND time = r.time AND sequence = r.sequence";
      const query = `
        SELECT max(id) AS next, max(
          id IS NOT (SELECT id FROM ${table} WHERE ${same}) OR due IS NOT NULL AND
          id IS NOT (SELECT id FROM ${table} INDEXED BY ${table}_due WHERE due = r.due AND ${same})
        ) AS isHidden FROM (
          SELECT id, key, time, sequence, due FROM ${table} NOT INDEXED
          WHERE id > ? ORDER BY id LIMIT ${VERIFICATION_ROWS}
        ) r`;
      for (let after = 0; after < last && this.unverified.has(id); yield) {
        after = this.use((sql) => {
          const { next, isHidden } = sql.prepare(query).get(after) ?? {};
          if (isHidden) throw new Fault("corrupt", `an index of ${table} lacks a row`);
          return Math.max(after + 1, Number(next ?? last));
        });
      }
      this.unverified.delete(id);
    }
  }

  open(name: string): DiskPartition {
    return this.transaction((sql) => {
      sql.prepare("INSERT OR IGNORE INTO partitions (name) VALUES (?)").run(name);
      const select = sql.prepare("SELECT * FROM partitions WHERE name = ?");
      const { id, topicId, offset, currentAtMs, checksum } = select.get(name) ?? {};
      const checkpoint = { topicId, offset, currentAtMs, checksum } as StoreCheckpoint;
      return new DiskPartition(this, Number(id), checkpoint);
    });
  }

  drop(name: string): void {
    this.transaction((sql) => {
      const deleted = sql.prepare("DELETE FROM partitions WHERE name = ? RETURNING id").all(name);
      for (const { id } of deleted) {
        sql.exec(`DROP TABLE state${id}; DROP TABLE state${id}_tails`);
        this.unverified.delete(Number(id));
      }
    });
  }

  /** Limits the write-ahead log and the free pages to about a tenth of the file each. */
  shrink(): void {
    const tenth = Math.ceil(Number(this.#value("PRAGMA page_count")) / 10);
    const walPages = Math.min(Math.max(tenth, WAL_PAGES.min), WAL_PAGES.max);
    this.#value(`PRAGMA wal_autocheckpoint = ${walPages}`);
    if (Number(this.#value("PRAGMA freelist_count")) <= tenth) return;
    this.use((sql) =>
      sql.exec(`PRAGMA incremental_vacuum(${SHRINK_PAGES_MAX}); PRAGMA wal_checkpoint(TRUNCATE)`),
    );
  }

  close(): void {
    this.#sql.close();
    if (!(this.#error instanceof DamagedDatabase)) return;
    for (const suffix of ["-wal", ""]) rmSync(this.#path + suffix, { force: true });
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
      this.#error ??= faultOf(this.#path, cause);
      this.#failed(this.#error);
      throw this.#error;
    }
  }

  /**
   * Copies a partition of format 1. That format has other table names, so after a rollback its
   * release finds no state, and restores the changelogs.
   */
  *#migrate({ id, name, ...old }: Record<string, unknown>): Generator<void> {
    const empty = { topicId: "", offset: 0, currentAtMs: 0, checksum: 0 };
    const partition = this.open(name as string);
    const order = "key, time, sequence";
    const query = `
      SELECT * FROM rows${id} WHERE (${order}) > (ifnull(?, x''), ?, ?)
      ORDER BY ${order} LIMIT ${MIGRATION_ROWS}`;
    let checksum = 0;
    partition.clear(empty);
    for (let last: RowId | undefined = { key: "", time: -NEVER, sequence: 0 }; last; yield) {
      const page = this.#all(query, [toBytes(last.key), last.time, last.sequence]);
      const rows = this.use(() => page.map((columns) => rowOf(columns)));
      for (const row of rows) checksum = (checksum + checksumOf(row, row.entry)) | 0;
      last = rows[MIGRATION_ROWS - 1];
      partition.write(rows, last ? empty : { ...empty, ...old, checksum });
    }
    this.transaction((sql) =>
      sql.exec(`DROP TABLE rows${id}; DELETE FROM checkpoints WHERE id = ${id}`),
    );
  }

  #all(query: string, values: (Uint8Array | number)[] = []): Record<string, unknown>[] {
    return this.use((sql) => sql.prepare(query).all(...values));
  }

  #value(query: string): unknown {
    return Object.values(this.#all(query)[0] ?? {})[0];
  }
}

function faultOf(path: string, cause: unknown): Fault {
  const what = `Cannot use ${path}: ${reason(cause)}`;
  const { errcode = 0, code } = cause as { errcode?: number; code?: string };
  const isInvalidRow = cause instanceof Fault || code === "ERR_OUT_OF_RANGE";
  const Class = isInvalidRow || DAMAGE_CODES.includes(errcode & 0xff) ? DamagedDatabase : Fault;
  const remedy = reason(cause).includes("locked")
    ? "Give each instance its own stateDirectory"
    : "Check the volume";
  return new Class("disk", `${what}. ${remedy}`, { cause });
}
