// Distinguishes an operation that a file system lacks from one that has failed.

import { Fault } from "@odradek/base";

/** SMB and FAT mounts report EPERM even for a file that this process has created. */
const UNSUPPORTED = new Set(["ENOSYS", "ENOTSUP", "EOPNOTSUPP", "EINVAL", "EPERM"]);

/** For the error code of a valid call on a file of this process. */
export function isUnsupported(code: string): boolean {
  return UNSUPPORTED.has(code);
}

/** Always a disk failure, and without a `code`: a retry after ENOSPC would hide the lost write. */
export class SyncFailure extends Fault {
  constructor(code: string) {
    const remedy = ", so the file system does not support it: use another one, such as ext4 or XFS";
    super("disk", `fsync failed with ${code}${isUnsupported(code) ? remedy : ""}`);
  }
}
