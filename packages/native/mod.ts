// Most modules bind their C functions when they load, so callers import each by its own path.

export { describeFallbacks } from "./probes/fallbacks.ts";
