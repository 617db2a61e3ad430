// Node destroys a stream whose write fails, and with it the requests that the kernel still buffers.
// So a server's stream ignores writes to a client that has closed, and reads on until EOF.

/** Whether a write has failed because the peer has closed the connection. */
export function isBrokenPipe(error: NodeJS.ErrnoException | null | undefined): boolean {
  return error?.code === "EPIPE" || error?.code === "ECONNRESET";
}
