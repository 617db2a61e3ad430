// What is known of log directories without opening a log: whoever only looks after them loads this.

export { BALLAST_FILE } from "../disk/ballast.ts";
export * from "./checkpoints.ts";
export * from "./closed_logs.ts";
export * from "./copy_mark.ts";
export * from "./directory.ts";
export * from "./moves.ts";
export * from "./partition_directory.ts";
