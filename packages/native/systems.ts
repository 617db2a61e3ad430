// Numbers and orders of the C library that differ between systems. Tables, so that a test on one
// system can look at those of the other.

export interface System {
  /** Flags of `mmap`. */
  readonly mapAnonymous: number;
  readonly mapNoReserve: number;
  /** `mremap` is there, which maps the same bytes once more. */
  readonly mapsAgain: boolean;
  /** The members of `struct flock`, with their types for koffi. */
  readonly flock: Readonly<Record<string, string>>;
  readonly writeLock: number;
  /** A command of `fcntl`: a lock of the open file, which no other close in this process ends. */
  readonly setLock: number;
  /** F_SETLK. */
  readonly setProcessLock: number;
  /** A command of `fcntl` by which the drive keeps what it has in its cache; else `fsync` does. */
  readonly fullSync: number | undefined;
  /** Number of the system call, the same on every processor. */
  readonly cachestat: number | undefined;
  /** `madvise`: reads what is mapped. */
  readonly populateRead: number | undefined;
  /** A command of `fcntl`: another descriptor, which programs that are started do not get. */
  readonly duplicate: number;
  /** TCP_NOTSENT_LOWAT. */
  readonly notSentLowWater: number;
}

const LINUX: System = {
  mapAnonymous: 0x20,
  mapNoReserve: 0x4000,
  mapsAgain: true,
  flock: { l_type: "short", l_whence: "short", l_start: "int64", l_len: "int64", l_pid: "int" },
  writeLock: 1,
  setLock: 37,
  setProcessLock: 6,
  fullSync: undefined,
  cachestat: 451,
  populateRead: 22,
  duplicate: 1030,
  notSentLowWater: 25,
};

const MACOS: System = {
  mapAnonymous: 0x1000,
  mapNoReserve: 0x40,
  mapsAgain: false,
  flock: { l_start: "int64", l_len: "int64", l_pid: "int", l_type: "short", l_whence: "short" },
  writeLock: 3,
  setLock: 90,
  setProcessLock: 8,
  fullSync: 51,
  cachestat: undefined,
  populateRead: undefined,
  duplicate: 67,
  notSentLowWater: 0x201,
};

export const SYSTEMS = { linux: LINUX, darwin: MACOS };

/** That on which this runs. */
export const system: System = process.platform === "darwin" ? MACOS : LINUX;
