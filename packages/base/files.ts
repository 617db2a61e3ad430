// The port of the file system. Its real driver is in the log package: it writes with pwrite and
// sends from mapped memory. The simulated one, in the testing folder there, has torn tails, lost
// writes and full disks.

/**
 * The right to read bytes of a file until the lease is released. Hold it across every await and
 * until a socket has sent the bytes.
 */
export interface Lease {
  /** If they come from `DataFile.view`, they must not be touched: see `mapped_memory.ts`. */
  readonly bytes: Uint8Array;
  /** The address of the bytes, for other threads of this process; absent if they were copied. */
  readonly place?: MappedPlace;
  /**
   * The socket that sends the bytes. `truncate` destroys it if it keeps the lease for too long.
   */
  holder?: { destroy(cause: Error): void };
  /** Set by `revokeLease`. Check it after an await, unless the lease has had a holder meanwhile. */
  isRevoked?: true;
  /**
   * Whether a socket may use `sendTo`. A truncation can then change bytes in flight even after the
   * lease has ended, so they must be committed, or go to a follower, which verifies each batch.
   */
  isZeroCopy?: boolean;
  /** Whether the bytes are in no file or cache, and so count as the memory of a response. */
  isBuffered?: boolean;
  /** Whether that memory is reserved from a `MemoryBudget` until the lease is released. */
  isReserved?: boolean;
  /**
   * Passes part of the bytes to a non-blocking socket without copying them. Returns the number of
   * bytes sent, which is 0 if the socket is full. Undefined: it is not possible now, so write
   * `bytes` instead, which also reports any error.
   */
  sendTo?(socketFd: number, start: number, length: number): number | undefined;
  /** Ends the lease. The bytes must not be read afterwards. Calling it again does nothing. */
  release(): void;
}

/** Memory that must be reserved before it is allocated. */
export interface MemoryBudget {
  tryReserve(bytes: number): boolean;
  /** Counts bytes even if they exceed the budget. */
  charge(bytes: number): void;
  /** Ends a reservation or a charge of exactly this size. */
  release(bytes: number): void;
}

/** Marks the bytes of a lease as invalid, and destroys the connection that sends them, if any. */
export function revokeLease(lease: Lease | undefined, cause: Error): void {
  if (lease === undefined) return;
  lease.isRevoked = true;
  lease.holder?.destroy(cause);
}

/** The address of mapped bytes, which is valid in every thread of this process. */
export interface MappedPlace {
  /** Address of the window's first byte. */
  readonly window: number;
  readonly windowLength: number;
  /** Position of the bytes within the window. */
  readonly start: number;
  readonly length: number;
}

/** Bytes of a file. */
export interface ByteRange {
  readonly position: number;
  readonly length: number;
}

/** A file that one owner appends to, and many read. */
export interface DataFile {
  readonly path: string;
  /** Size in bytes when it was opened, plus what this owner has written since. */
  readonly size: number;
  /**
   * Writes the parts one after another at `position`, by one pwritev. When it returns, every view
   * shows them. They survive the end of the process, but not a crash of the machine: see `sync`.
   * Throws Fault "disk full" or "disk"; then nothing at or after `position` counts as written.
   */
  write(parts: readonly Uint8Array[], position: number): void;
  /** Whether a write of this length would block the thread for long enough to `stage` it first. */
  isWriteSlow(length: number): boolean;
  /**
   * Writes the parts behind the end on another thread, without changing `size`. A `write` of the
   * same arrays then takes no time; any other write, `unstage` and `close` remove them. After a
   * crash they may be in the file. Nothing else may be written until this settles. Fails as
   * `write`.
   */
  stage(parts: readonly Uint8Array[]): Promise<void>;
  /** Removes staged bytes, if there are any. Throws Fault "disk" if that fails. */
  unstage(): void;
  /**
   * Written bytes for a socket, mapped where that is possible. Only the kernel and `copyBytes` may
   * read them. Sending bytes that are not in memory blocks this thread: `warm` them first.
   */
  view(position: number, length: number): Lease;
  /**
   * Like `view`, but returns undefined instead of a copy. `isNeeded`: the file is mapped even if
   * mappings are scarce. Absent: `view` never copies.
   */
  map?(position: number, length: number, isNeeded: boolean): Lease | undefined;
  /** Whether the thread has no mapping to spare, so that small reads are better copied. */
  readonly areMappingsScarce?: boolean;
  /**
   * Fills `target` with written bytes. Blocks this thread if they are not in memory. Throws Fault
   * "disk" if the disk fails or another process has truncated the file.
   */
  readSync(target: Uint8Array, position: number): void;
  /**
   * Whether written bytes were in memory at most a second ago, so that they need no `warm`. False
   * if the kernel cannot tell, unless they were just warmed.
   */
  isInMemory(position: number, length: number): boolean;
  /** Reads the bytes into memory without blocking this thread. */
  warm(position: number, length: number): Promise<void>;
  /** A copy of the bytes; shorter than `length` at the end of the file. */
  read(position: number, length: number): Promise<Uint8Array>;
  /** Resolves when everything written so far survives a crash of the machine. */
  sync(): Promise<void>;
  /**
   * Shortens or extends the file. Waits for leases beyond the new end, at most 1 s, then destroys
   * their holders. That includes leases of the file's previous owners, on any thread.
   */
  truncate(size: number): Promise<void>;
  /** Renames the file, also while it is in use, and replaces a file of that name. */
  rename(path: string): Promise<void>;
  /**
   * Waits for operations in progress, and closes the file permanently: later ones throw Fault
   * "process". Leases stay valid until they are released.
   */
  close(): Promise<void>;
}

export interface DirectoryEntry {
  readonly name: string;
  readonly kind: "file" | "directory" | "other";
  /** A file's size in bytes. */
  readonly size: number;
  /** Time when its content last changed, in ms since 1970. */
  readonly modifiedMs: number;
}

/** The space of a volume. */
export interface DiskSpace {
  /**
   * Used plus usable bytes. Blocks that are reserved for root count as neither, so the used
   * fraction is the one that `df` reports.
   */
  readonly totalBytes: number;
  /** Free bytes that this process may use. */
  readonly usableBytes: number;
}

/** A lock that is held until it is released or the process ends. */
export interface FileLock {
  release(): Promise<void>;
}

/**
 * The file system. Paths are absolute or relative to the process's working directory, with "/".
 * Failures are Fault "disk".
 */
export interface Files {
  /** Opens a file for reading and writing. `create`: creates an empty one if it is missing. */
  open(path: string, options?: { readonly create?: boolean }): Promise<DataFile>;
  /** Opens an existing file of a known size, without any access before it is used. */
  known(path: string, size: number): DataFile;
  /**
   * The content of a small file; undefined if there is none. With `bytesMax`, throws Fault for a
   * larger file and for anything else than a file, such as a device that never ends.
   */
  readWhole(path: string, bytesMax?: number): Promise<Uint8Array | undefined>;
  /**
   * Reads from the storage device, bypassing the page cache; fewer bytes at the end of the file.
   * Absent, or resolves with undefined, where that is not possible.
   */
  readUncached?(path: string, position: number, length: number): Promise<Uint8Array | undefined>;
  /**
   * Creates or overwrites a file, and syncs it unless `isSynced` is false. Not atomic: see
   * `replaceFile` in the log package.
   */
  writeWhole(
    path: string,
    content: Uint8Array,
    options?: { readonly isSynced?: boolean },
  ): Promise<void>;
  /** The space of the volume that contains a path. */
  space(path: string): Promise<DiskSpace>;
  /** The entries of a directory, sorted by name; undefined if there is no such directory. */
  list(path: string): Promise<DirectoryEntry[] | undefined>;
  /** Creates a directory and its parents. */
  makeDirectory(path: string): Promise<void>;
  /** Renames a file or directory, and replaces what is at `to`. */
  rename(from: string, to: string): Promise<void>;
  /**
   * Time when a file's content, or the names in a directory, last changed, in ms since 1970.
   * Undefined if nothing is there. It blocks the thread, which is faster for many files in a row.
   */
  modifiedMs(path: string): number | undefined;
  /** Sets the time of a file's last change, in ms since 1970. */
  setModified(path: string, modifiedMs: number): Promise<void>;
  /** Removes a file, or a directory with its content. Does nothing if there is none. */
  remove(path: string): Promise<void>;
  /** Resolves when creations, renames and removals in a directory survive a machine crash. */
  syncDirectory(path: string): Promise<void>;
  /** The device number, `major:minor`, of a path's volume; undefined if it is unknown. */
  deviceOf(path: string): Promise<string | undefined>;
  /**
   * Identifies a file as `inode:birth time`, with 0 for no time. Writes, renames and reboots
   * preserve it; a copy has another one. Contains no whitespace.
   */
  fileId(path: string): Promise<string>;
  /** Creates and locks a file. Throws Fault "in use" if another process has locked it. */
  lock(path: string): Promise<FileLock>;
}
