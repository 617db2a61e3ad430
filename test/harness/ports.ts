// Reserves loopback ports for the nodes of a test.

import { createSocket, type Socket } from "node:dgram";
import { createServer } from "node:net";

export const LOOPBACK = "127.0.0.1";
/** A node's controller listens this many ports above its broker. */
export const CONTROLLER_OFFSET = 10;

/** Below the ephemeral range, so that no outgoing connection takes a reserved port. */
const RANGE = { from: 20_000, to: 32_000 } as const;

export function freePort(): Promise<number> {
  return freePorts(1);
}

/**
 * Returns the first of `count` consecutive ports. They and their controllers' ports stay reserved
 * until this process exits, so a concurrent test cannot take the port of a stopped node.
 */
export async function freePorts(count: number): Promise<number> {
  for (;;) {
    const first = RANGE.from + Math.floor(Math.random() * (RANGE.to - RANGE.from));
    if (await reservePorts(first, count)) return first;
  }
}

/** Reserves given ports in the same way. Returns false if one is in use. */
export async function reservePorts(first: number, count: number): Promise<boolean> {
  const brokers = Array.from({ length: count }, (_, i) => first + i);
  const ports = [...new Set([...brokers, ...brokers.map((port) => port + CONTROLLER_OFFSET)])];
  const locks = await Promise.all(ports.map(lock));
  if (locks.every(Boolean) && (await Promise.all(ports.map(isFree))).every(Boolean)) return true;
  for (const held of locks) held?.close();
  return false;
}

/** The UDP port with the same number is a lock that the kernel releases when its owner exits. */
function lock(port: number): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket("udp4");
    socket.once("error", () => socket.close(() => resolve(undefined)));
    socket.bind(port, LOOPBACK, () => resolve(socket.unref()));
  });
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen(port, LOOPBACK, () => server.close(() => resolve(true)));
  });
}
