// CycloneDX bills of materials, cut from what `npm sbom` reports for the lock file. They depend
// only on that file: no timestamp, folder name or registry address is kept.

import { execFileSync } from "node:child_process";
import { npmCommand } from "../launch/npm.mjs";
import { root } from "../checks/sources.ts";

export interface Component {
  /** `name@version`. */
  readonly "bom-ref": string;
  readonly name: string;
  readonly externalReferences?: unknown;
  readonly properties?: readonly { readonly name: string }[];
}

export interface Sbom {
  readonly bomFormat: string;
  readonly specVersion: string;
  readonly version: number;
  readonly metadata: { readonly component: Component };
  readonly components: readonly Component[];
  readonly dependencies: readonly { readonly ref: string; readonly dependsOn: readonly string[] }[];
}

export interface SbomOptions {
  /** Packages whose code is joined into this one, so that its manifest does not name them. */
  readonly bundled?: readonly string[];
  /** Leaves out a package, and what only that package depends on. */
  readonly isExcluded?: (name: string) => boolean;
}

/** All packages of the workspace, without development dependencies. */
export function workspaceSbom(): Sbom {
  const args = ["sbom", "--sbom-format=cyclonedx", "--package-lock-only"];
  // An npm that runs the build exports its own flags, such as --global and --workspace.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^npm_config_/i.test(name)),
  );
  const options = { cwd: root, env, encoding: "utf8", maxBuffer: 2 ** 26 } as const;
  const all = JSON.parse(execFileSync(...npmCommand(args), options)) as Sbom;
  // `--omit=dev` would also omit each dependency that a development dependency shares.
  const isDevelopment = ({ properties = [] }: Component): boolean =>
    properties.some(({ name }) => name === "cdx:npm:package:development");
  const omitted = new Set(all.components.filter(isDevelopment).map((one) => one["bom-ref"]));
  const isKept = (ref: string): boolean => !omitted.has(ref);
  return {
    ...all,
    components: all.components.filter((one) => isKept(one["bom-ref"])),
    dependencies: all.dependencies
      .filter(({ ref }) => isKept(ref))
      .map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter(isKept) })),
  };
}

/** The package `name` with its direct and indirect dependencies. */
export function sbomOf(workspace: Sbom, name: string, options: SbomOptions = {}): Sbom {
  const { bundled = [], isExcluded = () => false } = options;
  const all = [workspace.metadata.component, ...workspace.components].map(portable);
  const component = all.find((one) => one.name === name);
  if (component === undefined) throw new Error(`package-lock.json has no package ${name}`);
  const own = component["bom-ref"];
  const joined = all.filter((one) => one !== component && bundled.includes(one.name));
  const joinedRefs = joined.map((one) => one["bom-ref"]);
  const edges = new Map(workspace.dependencies.map(({ ref, dependsOn }) => [ref, dependsOn]));
  // A bundle has only the code that it uses, not everything that its parts declare.
  for (const ref of joinedRefs) edges.set(ref, []);
  edges.set(own, [...(edges.get(own) ?? []), ...joinedRefs]);
  const reached = new Set([own]);
  const dependencies = [];
  for (const ref of reached) {
    const dependsOn = (edges.get(ref) ?? []).filter((one) => !isExcluded(nameOf(one)));
    for (const one of dependsOn) reached.add(one);
    dependencies.push({ ref, dependsOn });
  }
  const components = all.filter((one) => one !== component && reached.has(one["bom-ref"]));
  const { bomFormat, specVersion, version } = workspace;
  return { bomFormat, specVersion, version, metadata: { component }, components, dependencies };
}

/** npm names a component after its folder, and refers to the registry that it came from. */
function portable({ externalReferences: _, ...component }: Component): Component {
  return { ...component, name: nameOf(component["bom-ref"]) };
}

function nameOf(ref: string): string {
  return ref.slice(0, ref.lastIndexOf("@"));
}
