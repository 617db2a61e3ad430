// Holds that no file imports itself by way of others, types included: what stands in a circle can
// only be read, moved and tested together.

import { posix } from "node:path";
import { importsOf, type Source } from "./sources.ts";

export function checkCircles(all: readonly Source[]): string[] {
  const found = new Set(circles(graphOf(all)).map(textOf));
  return [...found].map(
    (circle) => `${circle} → … is a circle: move what both ends need to a file of its own`,
  );
}

/** The top-level folders of `test/` have no import cycle, and the harness imports none of them. */
export function checkTestFolders(all: readonly Source[]): string[] {
  const folderOf = (path: string): string | undefined => /^test\/[^/]+(?=\/)/.exec(path)?.[0];
  const folders = folderGraph(all, folderOf);
  return [
    ...(folders.get("test/harness") ?? []).map((to) => `test/harness may not import ${to}`),
    ...circles(folders).map(
      (cycle) => `${textOf(cycle)} import each other: move the shared code to test/harness`,
    ),
  ];
}

/**
 * The top-level folders of `broker` have no import cycle, and neither have its features. A file at
 * the top counts as a folder, so that no cycle can hide behind it. Tests may import anything.
 */
export function checkBrokerFolders(all: readonly Source[]): string[] {
  const product = all.filter(({ path }) => !/_test\.ts$|\/testing\//.test(path));
  return [/^packages\/broker\/[^/]+/, /^packages\/broker\/features\/[^/]+/]
    .flatMap((pattern) => circles(folderGraph(product, (path) => pattern.exec(path)?.[0])))
    .map((cycle) => `${textOf(cycle)} import each other: move the shared code to the lower folder`);
}

type Graph = ReadonlyMap<string, readonly string[]>;

/** The imports between folders. It ignores the files for which `folderOf` returns undefined. */
function folderGraph(
  all: readonly Source[],
  folderOf: (path: string) => string | undefined,
): Graph {
  const folders = new Map<string, string[]>();
  for (const [path, targets] of graphOf(all.filter((one) => folderOf(one.path) !== undefined))) {
    const from = folderOf(path) as string;
    const others = targets.flatMap((target) => folderOf(target) ?? []).filter((to) => to !== from);
    folders.set(from, [...new Set([...(folders.get(from) ?? []), ...others])]);
  }
  return folders;
}

function graphOf(all: readonly Source[]): Graph {
  const paths = new Set(all.map(({ path }) => path));
  return new Map(
    all.map(({ path, text }) => {
      const targets = importsOf(text).map((target) => placesOf(path, target));
      return [path, targets.flatMap((places) => places.find((place) => paths.has(place)) ?? [])];
    }),
  );
}

/** Where the file may be that `path` names so. */
function placesOf(path: string, target: string): string[] {
  if (target.startsWith(".")) return [posix.join(posix.dirname(path), target)];
  const inside = target.replace(/^@odradek\//, "packages/");
  return [inside, `${inside}.ts`, `${inside}/mod.ts`];
}

/** At least one of each set of files that reach each other. */
function circles(graph: Graph): string[][] {
  const found: string[][] = [];
  const done = new Set<string>();
  const way: string[] = [];
  const visit = (path: string): void => {
    if (done.has(path)) return;
    const begin = way.indexOf(path);
    if (begin >= 0) {
      found.push(way.slice(begin));
      return;
    }
    way.push(path);
    for (const target of graph.get(path) ?? []) visit(target);
    way.pop();
    done.add(path);
  };
  for (const path of graph.keys()) visit(path);
  return found;
}

/** From the first in the alphabet, wherever it was entered; files of packages by the short way. */
function textOf(circle: readonly string[]): string {
  const first = circle.indexOf([...circle].sort()[0] ?? "");
  const sorted = [...circle.slice(first), ...circle.slice(0, first)];
  return sorted.map((path) => path.replace(/^packages\//, "")).join(" → ");
}
