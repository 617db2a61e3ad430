// Biome's rules, as biome.jsonc chooses them, and the format of all files that are new.

import { biome } from "./biome.ts";

if (import.meta.main) {
  const isOk = biome("check", "--error-on-warnings", "--log-level=error");
  console.log(`lint: ${isOk ? "ok" : "problems; `npm run format` fixes those of format"}`);
  process.exit(isOk ? 0 : 1);
}
