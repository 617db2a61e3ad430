// What the launcher of the `odradek` command shares with the node: see cli/launcher/prelude.mjs.

export * from "./decode.ts";
export * from "./directory_keys.ts";
export * from "./environment.ts";
export * from "./properties.ts";
export * from "./references.ts";
export * from "./size_limits.ts";
