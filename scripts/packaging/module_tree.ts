// Copies compiled modules with all that they import, and makes the imports relative. A module is
// named by its JavaScript file in the compiler's output, such as `client/mod.js`.

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join, posix } from "node:path";

/** A comment line, which may contain an example, or a module specifier. */
const REFERENCE = /^\s*(?:\/\*|\*|\/\/).*|(\b(?:from |import |import\()")([^"\s]+)"/gm;

export interface Tree {
  /** The compiler's output folder. */
  readonly compiled: string;
  readonly to: string;
  readonly kind: "code" | "types";
  /** A module's path in the tree. Default: its name. */
  readonly pathOf?: (module: string) => string;
  /** The specifier of a module that another package provides. */
  readonly external?: (module: string) => string | undefined;
}

export async function copyModules(entries: Iterable<string>, tree: Tree): Promise<void> {
  const { compiled, to, kind, pathOf = (module) => module, external } = tree;
  const fileOf = (path: string) => (kind === "code" ? path : path.replace(/\.js$/, ".d.ts"));
  const modules = new Set(entries);
  for (const module of modules) {
    const text = await readFile(join(compiled, fileOf(module)), "utf8");
    const rewritten = rewriteImports(text, module, (target) => {
      const specifier = external?.(target);
      if (specifier === undefined) modules.add(target);
      return specifier ?? relativeSpecifier(pathOf(module), pathOf(target));
    });
    const file = join(to, fileOf(pathOf(module)));
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, rewritten);
  }
}

/** Replaces the specifiers of Odradek's modules in `text`, which is the module `from`. */
function rewriteImports(
  text: string,
  from: string,
  specifierOf: (module: string) => string,
): string {
  return text.replace(REFERENCE, (whole, before?: string, specifier = "") => {
    const target = moduleOf(specifier, from);
    return target === undefined ? whole : `${before}${specifierOf(target)}"`;
  });
}

/** Undefined for a module of Node.js or of a library. */
export function moduleOf(specifier: string, from = ""): string | undefined {
  const [, owner, path = "mod"] = /^@odradek\/([^/]+)(?:\/(.+))?$/.exec(specifier) ?? [];
  if (owner !== undefined) return `${owner}/${path}.js`;
  if (!specifier.startsWith(".")) return undefined;
  return posix.join(posix.dirname(from), specifier.replace(/\.ts$/, ".js"));
}

export function relativeSpecifier(from: string, to: string): string {
  const path = posix.relative(posix.dirname(`/${from}`), `/${to}`);
  return path.startsWith("../") ? path : `./${path}`;
}
