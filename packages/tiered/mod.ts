// The types of tiered storage. Code is imported module by module, so that each thread loads only
// its own part.

export type * from "./contract.ts";
export type { StorageMetrics } from "./counters.ts";
export type { Objects } from "./objects/objects.ts";
