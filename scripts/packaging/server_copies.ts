// Gives the server's packages their own copy of the client and the serdes. The published libraries
// embed base, network and schemas, so `instanceof Fault` in a server would fail for their errors.
// The command is bundled from the sources; this is for applications that import @odradek/node.

import { globSync, readFileSync, writeFileSync } from "node:fs";
import { cp } from "node:fs/promises";
import { join } from "node:path";

/** The package that contains each copy. All server code that uses the library depends on it. */
const HOSTS = { client: "operations", serdes: "console" } as const;
const IMPORT = /(?<=from |import\()"@odradek\/(client|serdes)(\/[^"]+)?"/g;

/** Changes the packages `names` in the compiler's output folder. */
export async function addServerCopies(compiled: string, names: readonly string[]): Promise<void> {
  for (const [library, host] of Object.entries(HOSTS)) {
    const filter = (path: string): boolean => !path.endsWith(".d.ts");
    const copy = join(compiled, host, "embedded", library);
    await cp(join(compiled, library), copy, { recursive: true, filter });
  }
  const toCopy = (_: string, library: keyof typeof HOSTS, path = "/mod"): string =>
    `"@odradek/${HOSTS[library]}/embedded/${library}${path}"`;
  const patterns = names.map((name) => `${name}/**/*.js`);
  for (const file of globSync(patterns, { cwd: compiled })) {
    const text = readFileSync(join(compiled, file), "utf8");
    const rewritten = text.replace(IMPORT, toCopy);
    if (rewritten !== text) writeFileSync(join(compiled, file), rewritten);
  }
}
