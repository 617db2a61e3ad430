// Closes a log directory to other local users. New files are private anyway, but those of Kafka and
// of earlier releases are not, and they contain records, SCRAM keys and dynamic passwords.

import { chmod, stat } from "node:fs/promises";
import { errorCode } from "@odradek/log/disk/errors";
import type { Logger } from "@odradek/network";

const OF_OTHERS = 0o007;
/** Marks a directory that users share, such as /tmp. */
const STICKY = 0o1000;

/** Leaves a shared directory, or one of another owner, as it is. Never rejects. */
export async function makePrivate(path: string, logger: Pick<Logger, "info">): Promise<void> {
  try {
    const { mode, uid } = await stat(path);
    if ((mode & OF_OTHERS) === 0 || (mode & STICKY) !== 0 || uid !== process.getuid?.()) return;
    await chmod(path, mode & 0o7777 & ~OF_OTHERS);
    logger.info(`Removed the permissions of other users from log directory "${path}"`);
  } catch (error) {
    logger.info(`Cannot make log directory "${path}" private: ${errorCode(error)}`);
  }
}
