// The public interface of the package: the image of a cluster, and how records change it.

export * from "./access/acls.ts";
export { isExpired, ownsOrRenews, partiesTo, tokenLogins } from "./access/tokens.ts";
export * from "./access/scram_users.ts";
export * from "./apply.ts";
export * from "./batches.ts";
export * from "./compatibility.ts";
export * from "./delta.ts";
export * from "./directories.ts";
export * from "./features.ts";
export * from "./fold.ts";
export * from "./image.ts";
export * from "./persistent_map.ts";
export * from "./quotas/client_quotas.ts";
export * from "./snapshots.ts";
export * from "./tiering/topic_tiering.ts";
export * from "./topic_names.ts";
