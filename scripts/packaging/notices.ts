// Writes the licence, the NOTICE and the SBOM into each package and for the image.

import { existsSync } from "node:fs";
import { appendFile, copyFile, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { root } from "../checks/sources.ts";
import { type Sbom, sbomOf } from "./sbom.ts";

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
    await appendFile(join(dist, "NOTICE"), heading + (await licenceOf(library)));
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

async function licenceOf(library: string): Promise<string> {
  const folder = join(root, "node_modules", library);
  const file = (await readdir(folder)).find((name) => /^licen[cs]e/i.test(name));
  if (file === undefined) throw new Error(`Cannot bundle ${library}: it has no licence file`);
  return await readFile(join(folder, file), "utf8");
}
