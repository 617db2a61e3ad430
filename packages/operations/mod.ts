// The parts that all operations share. Each operation is imported from its own file.
// The launcher locates a package's modules by its main entry (`cli/launcher/imports.mjs`).

export * from "./health/can_stop.ts";
export * from "./operation.ts";
export * from "./snapshot/hidden_topics.ts";
export * from "./snapshot/read.ts";
export * from "./snapshot/snapshot.ts";
export * from "./snapshot/unknown.ts";
