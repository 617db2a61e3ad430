// Builds the client and its extensions. Each embeds the internal packages that it uses, whose names
// are on no registry. An extension imports what the client has from there, so that an application
// has one copy of each class.
//
//   dist/           ES modules; Node.js also loads them for `require`
//   dist/embedded/  the modules of internal packages
//   dist/cjs/       CommonJS, for loaders that cannot require an ES module, such as Jest

import { globSync } from "node:fs";
import { appendFile, mkdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Plugin } from "esbuild";
import { VERSION } from "../../packages/base/version.ts";
import { root, withSlashes } from "../checks/sources.ts";
import { copyModules, moduleOf, relativeSpecifier } from "./module_tree.ts";
import { nodeCheck, writeCommonJs } from "./one_file.ts";

/** The packages that each library embeds. */
export const EMBEDDED: Readonly<Record<string, readonly string[]>> = {
  client: ["base", "protocol", "network"],
  serdes: ["schemas"],
  streams: [],
};

/** `compiled` is the compiler's output folder. */
export async function buildLibraries(compiled: string): Promise<void> {
  const shared = new Set(["client/mod.js", "client/internal.js"]);
  for (const name of Object.keys(EMBEDDED)) {
    await rm(distOf(name), { recursive: true, force: true });
    if (name !== "client") await buildExtension(name, compiled, shared);
  }
  await buildClient(compiled, [...shared].sort());
}

/** Adds the modules that it imports from the client to `shared`. */
async function buildExtension(name: string, compiled: string, shared: Set<string>): Promise<void> {
  const external = (module: string): string | undefined => {
    if (contains(name, module)) return undefined;
    shared.add(module);
    if (module === "client/mod.js") return "@odradek/client";
    return `@odradek/client/${pathIn("client", module).replace(/\.js$/, "")}`;
  };
  const [dist, cjs] = [distOf(name), join(distOf(name), "cjs")];
  const tree = { compiled, external, pathOf: (module: string) => pathIn(name, module) };
  for (const kind of ["code", "types"] as const) {
    await copyModules(modulesOf(name, compiled), { ...tree, to: dist, kind });
  }
  // @bufbuild/protobuf has separate, incompatible types for CommonJS.
  await copyModules([`${name}/mod.js`], { ...tree, to: cjs, kind: "types" });
  const entryPoints = [join(root, "packages", name, "mod.ts")];
  await writeCommonJs(name, join(cjs, "mod.js"), { entryPoints, plugins: [externals(external)] });
  const [from, check] = [`"${external("base/version.js")}"`, versionCheck(name)];
  await appendFile(join(dist, "mod.js"), `import * as peer from ${from};\n${check}\n`);
  await appendFile(join(cjs, "mod.js"), `{ const peer = require(${from});\n${check} }\n`);
}

/**
 * An extension names the client only in `peerDependenciesMeta`, without a version. pnpm and Yarn
 * link it by that entry. For one in `peerDependencies`, npm would query the registry.
 */
function versionCheck(name: string): string {
  const problem = `@odradek/${name} requires @odradek/client ${VERSION}, found `;
  const message = `"${problem}" + peer.VERSION + ": install both from the same release"`;
  return `if (peer.VERSION !== "${VERSION}") throw new Error(${message});`;
}

/** Keeps other libraries and the client's modules out of a bundle. */
function externals(external: (module: string) => string | undefined): Plugin {
  return {
    name: "externals",
    setup({ onResolve }) {
      onResolve({ filter: /^[^.]/ }, ({ path: specifier, kind }) => {
        if (kind === "entry-point") return undefined;
        const module = moduleOf(specifier);
        const path = module === undefined ? specifier : external(module);
        return path === undefined ? undefined : { path, external: true };
      });
    },
  };
}

async function buildClient(compiled: string, shared: readonly string[]): Promise<void> {
  const [dist, cjs] = [distOf("client"), join(distOf("client"), "cjs")];
  const pathOf = (module: string): string => pathIn("client", module);
  const modules = [...modulesOf("client", compiled), ...shared];
  await copyModules(modules, { compiled, pathOf, to: dist, kind: "code" });
  await appendFile(join(dist, "mod.js"), `${nodeCheck("client")}\n`);
  // Classes with private fields are nominal types, so both formats share these declarations.
  await copyModules(modules, { compiled, pathOf, to: cjs, kind: "types" });
  await writeFile(join(dist, "mod.d.ts"), 'export * from "./cjs/mod.js";\n');
  const lines = shared.map((one) => `export * as "${one}" from "./${one.replace(/js$/, "ts")}";`);
  const stdin = { contents: lines.join("\n"), resolveDir: join(root, "packages") };
  await writeCommonJs("client", join(cjs, "bundle.js"), { stdin });
  for (const module of shared) {
    const file = join(cjs, pathOf(module));
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, commonJsEntry(module));
  }
}

/**
 * Yarn's Plug'n'Play ignores the condition `module-sync`, so this file loads the ES module there.
 * Jest's `module` is no instance of Node.js's class.
 */
function commonJsEntry(module: string): string {
  const path = pathIn("client", module);
  return `function esModule() {
  if (!process.versions.pnp || !(module instanceof require("node:module"))) return undefined;
  try {
    return module.require("${relativeSpecifier(`cjs/${path}`, path)}");
  } catch (error) {
    if (error.code !== "ERR_REQUIRE_ESM") throw error;
  }
}
const bundled = () => require("${relativeSpecifier(path, "bundle.js")}")["${module}"];
module.exports = esModule() ?? Object.defineProperty(bundled(), "__esModule", { value: true });
`;
}

function distOf(name: string): string {
  return join(root, "packages", name, "dist");
}

function modulesOf(name: string, compiled: string): string[] {
  return globSync(`${name}/**/*.js`, { cwd: compiled }).map(withSlashes);
}

function contains(library: string, module: string): boolean {
  return [library, ...(EMBEDDED[library] ?? [])].some((name) => module.startsWith(`${name}/`));
}

function pathIn(library: string, module: string): string {
  if (!contains(library, module)) throw new Error(`@odradek/${library} does not embed ${module}`);
  return module.startsWith(`${library}/`) ? module.slice(library.length + 1) : `embedded/${module}`;
}
