// TCP options for peers on the same machine or in the same rack. Only Linux gets them.

import koffi from "koffi";

const libc = koffi.load(null);
const socket = libc.func("int socket(int domain, int type, int protocol)");
const close = libc.func("int close(int fd)");
const getsockopt = libc.func(
  "int getsockopt(int fd, int level, int name, void *value, void *size)",
);
const setsockopt = libc.func(
  "int setsockopt(int fd, int level, int name, const void *value, uint32_t length)",
);

const IS_LINUX = process.platform === "linux";
const [AF_INET, SOCK_STREAM, SOL_SOCKET, SO_RCVBUF] = [2, 1, 1, 8];
const [IPPROTO_TCP, TCP_WINDOW_CLAMP, TCP_INFO] = [6, 10, 11];
const INT_BYTES = 4;
/** The index of `tcpi_min_rtt` among the 32-bit words of `struct tcp_info`. */
const MIN_RTT = 37;

export const RECEIVE_BUFFER_BYTES = 1024 * 1024;
/** At this round-trip time, the buffer still allows more than 2 GB/s. */
const ROUND_TRIP_MICROS_MAX = 250;

/** Whether `net.core.rmem_max` allows the size. A smaller buffer costs CPU time. */
let isSizeAllowed: boolean | undefined;

/**
 * Stops the kernel from growing the receive buffer of a nearby peer, which it does up to 32 MB.
 * That is memory that no limit of the node counts, and a queue in which requests leave the CPU
 * caches. Returns the fixed size, or undefined if nothing was changed.
 */
export function limitReceiveBuffer(
  fd: number,
  microsMax = ROUND_TRIP_MICROS_MAX,
): number | undefined {
  isSizeAllowed ??= IS_LINUX && probeSize();
  if (!isSizeAllowed) return undefined;
  const micros = readOption(fd, IPPROTO_TCP, TCP_INFO)[MIN_RTT];
  // gVisor reports 0 for every peer.
  if (!micros || micros > microsMax) return undefined;
  // Before Linux 7.1, the window would otherwise keep the limit of the initial buffer.
  setInteger(fd, [IPPROTO_TCP, TCP_WINDOW_CLAMP], RECEIVE_BUFFER_BYTES);
  return resize(fd);
}

function probeSize(): boolean {
  const fd: number = socket(AF_INET, SOCK_STREAM, 0);
  if (fd < 0) return false;
  const bytes = resize(fd);
  close(fd);
  return bytes >= RECEIVE_BUFFER_BYTES;
}

/** Returns the granted size. */
function resize(fd: number): number {
  // The kernel doubles the value.
  setInteger(fd, [SOL_SOCKET, SO_RCVBUF], RECEIVE_BUFFER_BYTES / 2);
  return readOption(fd, SOL_SOCKET, SO_RCVBUF)[0] ?? 0;
}

function setInteger(fd: number, [level, name]: readonly number[], value: number): void {
  setsockopt(fd, level, name, Int32Array.of(value), INT_BYTES);
}

/** Empty if the call fails. */
function readOption(fd: number, level: number, name: number): Uint32Array {
  const words = new Uint32Array(MIN_RTT + 1);
  const size = Uint32Array.of(words.byteLength);
  const isRead = getsockopt(fd, level, name, words, size) === 0;
  return words.subarray(0, isRead ? (size[0] as number) / INT_BYTES : 0);
}
