// The mirroring APIs for group offsets and ACLs. Like those of mirrors.ts, they are this project's
// own.

import {
  api,
  array,
  boolean,
  float64,
  int16,
  int32,
  int8,
  type Request,
  type Response,
  string,
  struct,
} from "../../schema/mod.ts";

const OUTCOME = {
  throttleTimeMs: int32.default(0),
  errorCode: int16.default(0),
  errorMessage: string.nullable().default(null),
};

const ACLS = array({
  resourceType: int8,
  resourceName: string,
  patternType: int8,
  principal: string,
  host: string,
  operation: int8,
  permissionType: int8,
});

/** What a link would do to this cluster's ACLs now. */
export const aclPlan = struct({
  added: ACLS,
  removed: ACLS,
  /** Prefixed and wildcard ACLs of the source that are copied as one literal ACL per resource. */
  narrowed: ACLS,
  /** ACLs that the link has created, for resources that it no longer selects. */
  abandoned: ACLS,
});

/** Why a group's offsets do not follow the source. operations/mirroring/groups.ts explains each. */
export type UncopiedCause = "denied" | "unreadable" | "rejected" | "deleted" | "behind" | "ahead";

/** `cause` is an `UncopiedCause`. An empty id stands for groups that the link cannot name. */
const UNCOPIED_GROUPS = array({ groupId: string, cause: string, sinceMs: float64 });

/**
 * Who wrote an offset in a mirror: its link, a local client, a client before the topic became this
 * mirror, or release 0.4.0, which marked no offsets.
 */
export type OffsetOrigin = "copied" | "local" | "earlier" | "unmarked";

/**
 * `clamped`: copied, but the source's offset is beyond the mirror's end. `beyond`: the offset is
 * itself beyond that end. `reset`: it was. `hidden`: the broker cannot read the group.
 * `raised`: copied, but the source's offset is below the mirror's start.
 */
export type OffsetState = OffsetOrigin | "clamped" | "raised" | "beyond" | "reset" | "hidden";

/** Reports the offsets in a link's mirrors that one broker coordinates. It needs no source. */
export const ReviewMirrorGroups = api({
  key: 30_160,
  name: "ReviewMirrorGroups",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    link: string,
    /** The partitions to check for offsets beyond their end; -1: the end is unknown. */
    ends: array({
      topic: string,
      partition: int32,
      offset: float64,
      /** Whether the log will be truncated there. A group with members then counts as beyond it. */
      isTruncated: boolean.default(false),
    }),
    /** Whether to move such offsets to the end. */
    resets: boolean.default(false),
    /** Whether `ends` are those of fenced topics, which are about to become the link's mirrors. */
    areFenced: boolean.default(false),
    /** Unless empty, it reads the source, and returns a row for each offset that a resync loses. */
    resyncedTopic: string.default(""),
  },
  response: {
    ...OUTCOME,
    /** `state` is an `OffsetState`. A hidden group has no topic, and may have no id. */
    groups: array({ groupId: string, topic: string, state: string }),
    /** The stored findings of all coordinators. */
    uncopied: UNCOPIED_GROUPS,
  },
});

/** From a broker to the controller: a change of a link's ACLs, or of its uncopied groups. */
export const SyncMirror = api({
  key: 30_161,
  name: "SyncMirror",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    link: string,
    sourceClusterId: string,
    addedAcls: ACLS,
    removedAcls: ACLS,
    /** Each replaces the list of one partition of `__consumer_offsets`. */
    uncopied: array({ partition: int32, groups: UNCOPIED_GROUPS }),
  },
  response: OUTCOME,
});

export type MirrorSync = Request<typeof SyncMirror>;
export type MirroredAcl = MirrorSync["addedAcls"][number];
export type AclPlan = typeof aclPlan.defaultValue;
export type GroupReview = Pick<Response<typeof ReviewMirrorGroups>, "groups" | "uncopied">;
export type GroupReviewRequest = Request<typeof ReviewMirrorGroups>;
