// The log output of a node if it is a file or a terminal. Unlike pipes and sockets, these have no
// non-blocking writes, so the lines of all threads go through a queue to the main thread.

import { fstatSync, write, writeSync } from "node:fs";
import { isatty } from "node:tty";
import { promisify } from "node:util";
import { reason } from "@odradek/base";
import { STANDARD_ERROR } from "../log_output.ts";
import { LineQueue, lineQueueMemory } from "./line_queue.ts";
import { QueueWriter } from "./queue_writer.ts";

const writeAsync = promisify(write);
const RETRY_MS = 1000;

export interface QueuedOutput {
  /** The memory of the `LineQueue`, for all threads. */
  readonly memory: SharedArrayBuffer;
  readonly writer: QueueWriter;
}

/** Call it on the main thread. Returns undefined if writes to `fd` cannot block. */
export function queuedOutput(
  fd: number,
  lostLine: (lost: number) => string,
): QueuedOutput | undefined {
  if (!fstatSync(fd).isFile() && !isatty(fd)) return undefined;
  const memory = lineQueueMemory();
  let hasFailed = false;
  const writer = new QueueWriter({
    queue: new LineQueue(memory),
    sink: {
      write: async (bytes) => (await writeAsync(fd, bytes)).bytesWritten,
      writeSync: (bytes) => writeSync(fd, bytes),
      isPositional: false,
    },
    lostLine,
    retryMs: RETRY_MS,
    failed: (error) => {
      const line = `odradek: main cannot write its log, but keeps running: ${reason(error)}\n`;
      if (!hasFailed) write(STANDARD_ERROR, line, () => undefined);
      hasFailed = true;
    },
  });
  return { memory, writer };
}
