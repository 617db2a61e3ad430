// Writes the licence, the NOTICE and the SBOM into each package and for the image.

import { existsSync } from "node:fs";
import { appendFile, copyFile, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { root, withSlashes } from "../checks/sources.ts";
import { type Sbom, sbomOf } from "./sbom.ts";

/** Consecutive line comments that begin with a copyright notice. */
const LICENCE_HEADER = /^\/\/ (Copyright .*)\n(?:\/\/.*\n)*/m;

/** `bundled`: the packages whose code is joined into this one. */
export async function writePackageNotices(
  workspace: Sbom,
  name: string,
  bundled: readonly string[] = [],
): Promise<void> {
  const dist = join(root, "packages", name, "dist");
  await writeNotices(dist, sbomOf(workspace, `@odradek/${name}`, { bundled }));
  for (const library of bundled.filter((one) => !one.startsWith("@odradek/"))) {
    const heading = `\n---\n\nThis package includes ${library}:\n\n`;
    const licence = await licenceOf(join(root, "node_modules", library));
    await appendFile(join(dist, "NOTICE"), heading + licence);
  }
}

/** `standalone`: the packages that are published only by themselves. */
export async function writeRootNotices(
  workspace: Sbom,
  standalone: readonly string[],
): Promise<void> {
  const isExcluded = (name: string): boolean => standalone.includes(name);
  await writeNotices(join(root, "dist", "package"), sbomOf(workspace, "odradek", { isExcluded }));
  // The image has the native libraries of one platform, and the Node.js of its base image.
  const isAbsent = (name: string): boolean => !existsSync(join(root, "node_modules", name));
  const image = sbomOf(workspace, "@odradek/cli", { isExcluded: isAbsent });
  await writeNotices(join(root, "dist", "image"), image);
}

async function writeNotices(folder: string, sbom: Sbom): Promise<void> {
  await mkdir(folder, { recursive: true });
  for (const file of ["LICENSE", "NOTICE"]) await copyFile(join(root, file), join(folder, file));
  await writeFile(join(folder, "sbom.cdx.json"), `${JSON.stringify(sbom, null, 1)}\n`);
}

/**
 * The licence file of the library in `folder`, or the copy in `licences/` if its package omits the
 * file, or else one source header per copyright notice.
 */
export async function licenceOf(folder: string): Promise<string> {
  const file = (await readdir(folder)).find((name) => /^licen[cs]e/i.test(name));
  if (file !== undefined) return await readFile(join(folder, file), "utf8");
  const name = withSlashes(folder).split("/node_modules/").at(-1);
  const copy = join(import.meta.dirname, "licences", `${name}.txt`);
  if (existsSync(copy)) return await readFile(copy, "utf8");
  const headers = new Map<string, string>();
  for (const path of (await readdir(folder, { recursive: true })).sort()) {
    if (!/\.[cm]?js$/.test(path)) continue;
    const text = await readFile(join(folder, path), "utf8");
    const [header = "", copyright] = LICENCE_HEADER.exec(text) ?? [];
    if (copyright === undefined || headers.has(copyright)) continue;
    headers.set(copyright, header.replaceAll(/^\/\/ ?/gm, ""));
  }
  if (headers.size > 0) return [...headers.values()].join("\n");
  throw new Error(
    `Cannot bundle ${folder}: it has neither a licence file nor licence headers. ` +
      "Copy the licence from its repository to scripts/packaging/licences/NAME.txt",
  );
}
