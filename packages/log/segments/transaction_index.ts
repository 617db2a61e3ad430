// The aborted transactions of a segment, as `.txnindex` keeps them: readers of committed records
// are told of those that overlap what they get, and leave the data out themselves.
//
//   entries of 34 bytes, ascending by last offset: version int16 (0), producerId int64,
//   firstOffset int64, lastOffset int64 (of the ABORT marker), lastStableOffset int64
//
// Written entries are read on demand. The file is created when its first entry is written, which is
// before the recovery point passes the marker; after a crash it is rebuilt from there on.

import { assert, type DataFile, Fault, type Files } from "@odradek/base";
import { AbortedTxn } from "@odradek/protocol/schemas/storage/mod";
import { decodeVersioned, encodeVersioned } from "@odradek/protocol/schemas/versioned";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { EntryFile, type EntryFormat } from "./entry_file.ts";

export interface AbortedTransaction {
  readonly producerId: number;
  /** Where the transaction began in this partition. */
  readonly firstOffset: number;
  /** The offset of the abort marker. */
  readonly lastOffset: number;
  /** The partition's last stable offset once this transaction had ended. */
  readonly lastStableOffset: number;
}

/** What an index has only in memory. */
export interface TransactionIndexHandover {
  readonly unwritten: readonly AbortedTransaction[];
  /** Whether the file may have entries that are not synced. */
  readonly wasChanged: boolean;
}

export const TRANSACTION_ENTRY_BYTES = 34;
const VERSION = 0;

/** About 4 KB of entries. */
const UNWRITTEN_MAX = 128;

export class TransactionIndex {
  readonly #files: Files;
  #path: string;
  /** Undefined while there is no file, or it is empty and unopened. */
  #stored: EntryFile<AbortedTransaction> | undefined;
  #creating: Promise<void> | undefined;
  /** The entries after the stored ones. */
  #unwritten: AbortedTransaction[] = [];
  #hasNewName = false;
  #wasChanged = false;

  /** `count`: the number of entries in the file. */
  constructor(files: Files, path: string, count: number) {
    this.#files = files;
    this.#path = path;
    if (count > 0) this.#use(files.known(path, count * TRANSACTION_ENTRY_BYTES));
  }

  get file(): DataFile | undefined {
    return this.#stored?.file;
  }

  get count(): number {
    return (this.#stored?.count ?? 0) + this.#unwritten.length;
  }

  /** Reads all entries, and may block on the disk. For checks, not for a reactor. */
  get entries(): readonly AbortedTransaction[] {
    return Array.from({ length: this.count }, (_, i) => this.#at(i));
  }

  /** Returns true if enough entries have accumulated for the caller to call `spill`. */
  append(entry: AbortedTransaction): boolean {
    const last = this.#unwritten.at(-1)?.lastOffset ?? -1;
    assert(entry.lastOffset > last, "Aborted transactions are kept in the order of their markers", {
      path: this.#path,
      lastOffset: entry.lastOffset,
      last,
    });
    return this.#unwritten.push(entry) % UNWRITTEN_MAX === 0;
  }

  /** Those that overlap [from, to). Done: no later segment holds one that does. */
  overlapping(from: number, to: number): Overlap {
    const found: AbortedTransaction[] = [];
    for (let i = this.countBelow(from); i < this.count; i++) {
      const entry = this.#at(i);
      if (entry.firstOffset < to) found.push(entry);
      if (entry.lastStableOffset >= to) return { found, isDone: true };
    }
    return { found, isDone: false };
  }

  /** The number of entries whose marker lies below an offset. */
  countBelow(offset: number): number {
    const isBelow = (entry: AbortedTransaction): boolean => entry.lastOffset < offset;
    const unwritten = this.#unwritten.findLastIndex(isBelow) + 1;
    if (unwritten > 0) return (this.#stored?.count ?? 0) + unwritten;
    return this.#stored?.countWithin(isBelow) ?? 0;
  }

  /** Moves new entries from memory to the file. After a Fault they are still readable. */
  async spill(): Promise<void> {
    if (this.count === 0) return;
    if (this.#stored === undefined) await (this.#creating ??= this.#create());
    const stored = this.#stored as EntryFile<AbortedTransaction>;
    for (const entry of this.#unwritten) stored.append(entry);
    this.#unwritten = [];
    if (stored.unwrittenBytes > 0) this.#wasChanged = true;
    stored.write();
  }

  /** As `spill`. True: the file was created since the last call, so its name needs a sync. */
  async write(): Promise<boolean> {
    await this.spill();
    const hasNewName = this.#hasNewName;
    this.#hasNewName = false;
    return hasNewName;
  }

  /** Undefined if all is written and synced. Fault if a failed `spill` fails again. */
  handOver(): TransactionIndexHandover | undefined {
    this.#stored?.write();
    if (this.#unwritten.length === 0 && !this.#wasChanged) return undefined;
    return { unwritten: this.#unwritten, wasChanged: this.#wasChanged };
  }

  /** Continues the index of another thread. The constructor's count excludes `unwritten`. */
  resume({ unwritten, wasChanged }: TransactionIndexHandover): void {
    this.#unwritten = [...unwritten];
    this.#wasChanged = wasChanged;
  }

  /** Keeps those whose marker lies below an offset. */
  async truncate(offset: number): Promise<void> {
    const count = this.countBelow(offset);
    const storedCount = this.#stored?.count ?? 0;
    this.#unwritten.length = Math.max(0, count - storedCount);
    if (count >= storedCount) return;
    this.#wasChanged = true;
    await this.#stored?.truncate(count);
  }

  /** Its file gets this name, if it has one. */
  async rename(path: string): Promise<void> {
    this.#path = path;
    await this.#creating;
    await this.file?.rename(path);
  }

  async sync(): Promise<void> {
    if (this.#wasChanged) await this.file?.sync();
  }

  async close(): Promise<void> {
    // A failure is reported to the caller of `spill`.
    await this.#creating?.catch(() => undefined);
    await this.file?.close();
  }

  #at(index: number): AbortedTransaction {
    const storedCount = this.#stored?.count ?? 0;
    if (this.#stored !== undefined && index < storedCount) return this.#stored.at(index);
    return this.#unwritten[index - storedCount] as AbortedTransaction;
  }

  async #create(): Promise<void> {
    try {
      const file = await this.#files.open(this.#path, { create: true });
      if (file.size > 0) await file.truncate(0);
      this.#use(file);
      this.#hasNewName = true;
    } finally {
      this.#creating = undefined;
    }
  }

  #use(file: DataFile): void {
    this.#stored = new EntryFile(file, formatOf(file));
  }
}

function formatOf(file: DataFile): EntryFormat<AbortedTransaction> {
  return {
    sizeBytes: TRANSACTION_ENTRY_BYTES,
    write: writeEntry,
    read(view, at) {
      const entry = {
        producerId: Number(view.getBigInt64(at + 2)),
        firstOffset: Number(view.getBigInt64(at + 10)),
        lastOffset: Number(view.getBigInt64(at + 18)),
        lastStableOffset: Number(view.getBigInt64(at + 26)),
      };
      const { firstOffset, lastOffset } = entry;
      const isOrdered = firstOffset >= 0 && lastOffset >= firstOffset;
      if (view.getInt16(at) === VERSION && isOrdered) return entry;
      throw new Fault("corrupt", `Cannot read "${file.path}": it has an invalid entry`);
    },
  };
}

function writeEntry(view: DataView, at: number, entry: AbortedTransaction): void {
  new Uint8Array(view.buffer, view.byteOffset).set(encodeAborted([entry]), at);
}

export interface Overlap {
  readonly found: readonly AbortedTransaction[];
  readonly isDone: boolean;
}

export function encodeAborted(entries: readonly AbortedTransaction[]): Uint8Array {
  const bytes = new Uint8Array(entries.length * TRANSACTION_ENTRY_BYTES);
  for (const [i, entry] of entries.entries()) {
    const draft = {
      producerId: BigInt(entry.producerId),
      firstOffset: BigInt(entry.firstOffset),
      lastOffset: BigInt(entry.lastOffset),
      lastStableOffset: BigInt(entry.lastStableOffset),
    };
    bytes.set(encodeVersioned(AbortedTxn, draft, VERSION), i * TRANSACTION_ENTRY_BYTES);
  }
  return bytes;
}

/** Malformed if the bytes cannot be what was written: half an entry, another order or version. */
export function decodeAborted(bytes: Uint8Array): AbortedTransaction[] {
  const entries: AbortedTransaction[] = [];
  for (let at = 0; at < bytes.length; at += TRANSACTION_ENTRY_BYTES) {
    const { message } = decodeVersioned(AbortedTxn, bytes.subarray(at));
    const entry: AbortedTransaction = {
      producerId: Number(message.producerId),
      firstOffset: Number(message.firstOffset),
      lastOffset: Number(message.lastOffset),
      lastStableOffset: Number(message.lastStableOffset),
    };
    const { firstOffset, lastOffset } = entry;
    const before = entries.at(-1)?.lastOffset ?? -1;
    if (firstOffset < 0 || lastOffset < firstOffset || lastOffset <= before) {
      throw new Malformed(
        `Invalid aborted transaction from offset ${firstOffset} to ${lastOffset}`,
      );
    }
    entries.push(entry);
  }
  return entries;
}
