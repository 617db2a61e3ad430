// deny_calls.ts ERRNO NAME,… COMMAND…: becomes COMMAND, under a seccomp filter that fails the named
// system calls with ERRNO, as an old kernel, an emulator or a sandbox would. Linux only.

import { constants } from "node:os";
import koffi from "koffi";

/** The call's numbers, and optionally the index and value of an argument that must match. */
type Rule = readonly [x64: number, arm64: number, argument?: number, value?: number];
type Instruction = readonly [code: number, skipIfFalse: number, operand: number];

const RULES: Readonly<Record<string, Rule>> = {
  mmap: [9, 222, 3, 0x11],
  mremap: [25, 216],
  sendfile: [40, 71],
  process_vm_readv: [310, 270],
  MADV_POPULATE_READ: [28, 233, 2, 22],
  cachestat: [451, 451],
  mincore: [27, 232],
  fdatasync: [75, 83],
  lseek: [8, 62, 2, 2],
  F_OFD_SETLK: [72, 25, 1, 37],
  F_DUPFD_CLOEXEC: [72, 25, 1, 1030],
  statx: [332, 291],
  TCP_NOTSENT_LOWAT: [54, 208, 2, 25],
  sched_setattr: [314, 274],
  setpriority: [141, 140],
  shared_mmap: [9, 222, 3, 0x1],
  fsync: [74, 82],
  ftruncate: [77, 46],
  utimes: [280, 88],
};
const [LOAD, IF_EQUAL, RETURN] = [0x20, 0x15, 0x06];
const [RETURN_ERRNO, RETURN_ALLOW] = [0x5_0000, 0x7fff_0000];
const [PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, MODE_FILTER] = [22, 38, 2];

function instructionsOf([x64, arm64, argument, value = 0]: Rule, errno: number): Instruction[] {
  const body: Instruction[] = [[RETURN, 0, RETURN_ERRNO | errno]];
  if (argument !== undefined) body.unshift([LOAD, 0, 16 + 8 * argument], [IF_EQUAL, 1, value]);
  return [[LOAD, 0, 0], [IF_EQUAL, body.length, process.arch === "x64" ? x64 : arm64], ...body];
}

const [error, names = "", ...command] = process.argv.slice(2);
const errno = constants.errno[error as "ENOSYS"];
const all = names.split(",").flatMap((name) => instructionsOf(RULES[name] as Rule, errno));
all.push([RETURN, 0, RETURN_ALLOW]);
const words = all.flatMap(([code, skip, operand]) => [code | (skip << 24), operand]);
const filter = Uint32Array.from(words);
const program = BigUint64Array.of(BigInt(all.length), koffi.address(filter.buffer));
const prctl = koffi.load(null).func("int prctl(int, long, void *, long, long)");
prctl(PR_SET_NO_NEW_PRIVS, 1, null, 0, 0);
if (prctl(PR_SET_SECCOMP, MODE_FILTER, program, 0, 0) !== 0) {
  throw new Error(`Cannot install the seccomp filter: errno ${koffi.errno()}`);
}
process.execve?.(command[0] as string, command, process.env);
