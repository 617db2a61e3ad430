// Takes a log directory offline when a background sync of one of its files fails. The kernel
// reports the error only once, so a later sync succeeds if the log has moved or was reopened.

import type { Fault } from "@odradek/base";
import { directoryIndexOf } from "@odradek/log/watch/directory_operations";
import type { Logger } from "@odradek/network";
import { type LogDirectory, takeOffline } from "./log_directories.ts";

/** Returns the handler for `DiskOptions.lostWrite`. */
export function lostWriteHandler(
  directories: readonly Pick<LogDirectory, "path" | "offline">[],
  logger: Pick<Logger, "error">,
): (path: string, fault: Fault) => void {
  return (path, fault) => {
    const directory = directories[directoryIndexOf(directories, path)];
    if (directory === undefined || !takeOffline(directory)) return;
    const message = `Log directory "${directory.path}" is offline until the next start`;
    logger.error({ err: fault }, `${message}: ${fault.message}`);
  };
}
