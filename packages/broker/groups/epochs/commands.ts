// The input and the result of a target assignment.

import type { ClusterImage } from "@odradek/metadata";
import type { GroupSettings } from "../settings.ts";
import type { EpochGroup } from "./group.ts";

export interface AssignmentJob<G = EpochGroup> {
  /** The group when the job began. */
  readonly group: G;
  readonly image: ClusterImage;
  readonly settings: GroupSettings;
}

/** A member whose target differs from the one that it had when the job began. */
export interface TargetChange<Target = unknown> {
  readonly memberId: string;
  readonly target: Target;
}

export interface TargetsComputedCommand {
  readonly type: "targetsComputed";
  readonly groupId: string;
  readonly job: AssignmentJob;
  readonly changes: readonly TargetChange[];
  /** The number of changes that earlier decisions have written. */
  readonly written: number;
}
