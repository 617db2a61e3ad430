// Installs applications into the cache of the tests, once for each version.

import { hash } from "node:crypto";
import { existsSync } from "node:fs";
import { copyFile, mkdir, mkdtemp, readdir, readFile, rename } from "node:fs/promises";
import { join } from "node:path";
import { CACHE, removeFolder } from "../harness/folders.ts";
import { compileJava, QUICK_JAVA } from "../harness/java/kafka.ts";
import { mavenClasses } from "../harness/java/maven.ts";
import { runCommand } from "../harness/run_command.ts";

export const JAVA = ["java", ...QUICK_JAVA, "-Xmx1g"] as const;

const sourceOf = (file: string): string => join(import.meta.dirname, "programs", file);

/** Returns the class path. */
export async function installJava(file: string, artifacts: readonly string[]): Promise<string> {
  const jars = await mavenClasses(artifacts);
  const key = [jars, await readFile(sourceOf(file), "utf8")];
  return `${jars}:${await cached(key, (folder) => compileJava([sourceOf(file)], jars, folder))}`;
}

/** Returns the command that runs the file. */
export async function installPython(file: string, packages: readonly string[]): Promise<string[]> {
  const home = await cached([await runCommand("python3", ["-V"]), ...packages], async (folder) => {
    await runCommand("python3", ["-m", "venv", folder]);
    const pip = ["-m", "pip", "install", "--quiet", "--no-compile", "--disable-pip-version-check"];
    await runCommand(join(folder, "bin/python"), [...pip, ...packages]);
  });
  return [join(home, "bin/python"), "-u", sourceOf(file)];
}

/** Returns the executable. It is not optimized, which shortens the build. */
export async function installGo(file: string, modules: readonly string[]): Promise<string> {
  const home = await cached([...modules, await readFile(sourceOf(file), "utf8")], async (cwd) => {
    await copyFile(sourceOf(file), join(cwd, file));
    await runCommand("go", ["mod", "init", "application"], { cwd });
    await runCommand("go", ["get", ...modules], { cwd });
    const flags = ["-mod=mod", "-buildvcs=false", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s"];
    await runCommand("go", ["build", ...flags], { cwd });
  });
  return join(home, "application");
}

/** Returns the root of the unpacked files. Installing the packages would start a service. */
export function unpackDebian(packages: readonly string[]): Promise<string> {
  return cached(packages, async (cwd) => {
    await runCommand("apt-get", ["download", "-qq", ...packages], { cwd });
    for (const file of await readdir(cwd)) await runCommand("dpkg-deb", ["-x", file, "."], { cwd });
  });
}

/** Returns the folder for `key`, which is filled on first use. */
export async function cached(
  key: readonly string[],
  fill: (folder: string) => Promise<void>,
): Promise<string> {
  const home = join(CACHE, `application-${hash("sha1", key.join())}`);
  if (existsSync(home)) return home;
  await mkdir(CACHE, { recursive: true });
  const work = await mkdtemp(join(CACHE, "download-"));
  try {
    await fill(work);
    await rename(work, home);
  } catch (error) {
    // A concurrent run may have finished first.
    if (!existsSync(home)) throw error;
  } finally {
    await removeFolder(work);
  }
  return home;
}
