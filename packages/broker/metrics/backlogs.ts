// The replication and compaction that the replicas of a reactor have left to do. It is measured for
// each scrape, so it stays correct while the cleaner is busy or disabled.

import type { Replica } from "../replica/replica.ts";

export class Backlogs {
  /** In records. */
  followerLagMax = 0;
  /** Followers whose leader has not responded yet, or whose last fetch has failed. */
  unknownFollowerLags = 0;
  dirtyRatioMax = 0;
  /** The dirty bytes of logs above their `min.cleanable.dirty.ratio`. */
  compactionBacklogBytes = 0;

  add(replica: Replica): void {
    const { log, followerLag } = replica;
    if (followerLag !== undefined) this.followerLagMax = Math.max(this.followerLagMax, followerLag);
    else if (replica.role === "follower") this.unknownFollowerLags++;
    const dirty = log.config.compaction && log.dirtyPart(replica.lastStableOffset);
    if (dirty === undefined) return;
    this.dirtyRatioMax = Math.max(this.dirtyRatioMax, dirty.dirtyRatio);
    if (dirty.isAboveRatio) this.compactionBacklogBytes += dirty.dirtyBytes;
  }
}
