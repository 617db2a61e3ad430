// The parts that all operations share. Each operation is imported from its own file.

export * from "./health/can_stop.ts";
export * from "./operation.ts";
export * from "./snapshot/hidden_topics.ts";
export * from "./snapshot/read.ts";
export * from "./snapshot/snapshot.ts";
export * from "./snapshot/unknown.ts";
