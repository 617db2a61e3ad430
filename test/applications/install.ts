// Installs applications into the cache of the tests, once for each version.

import { hash } from "node:crypto";
import { existsSync, globSync } from "node:fs";
import { copyFile, mkdir, mkdtemp, readdir, readFile, rename } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { CACHE, removeFolder } from "../harness/folders.ts";
import { compileJava, QUICK_JAVA } from "../harness/java/kafka.ts";
import { mavenClasses } from "../harness/java/maven.ts";
import { installVenv, PYTHON_VERSION, pythonIn, runPython } from "../harness/python/venv.ts";
import { runCommand } from "../harness/run_command.ts";

export const JAVA_OPTIONS = [...QUICK_JAVA, "-Xmx1g"] as const;
export const JAVA = ["java", ...JAVA_OPTIONS] as const;

const sourceOf = (file: string): string => join(import.meta.dirname, "programs", file);

/** The executable of a release that is not the default: on PATH, or where Debian installs it. */
export async function findJava(release: number): Promise<string> {
  const folders = [...(process.env["PATH"] ?? "").split(delimiter), "/usr/lib/jvm/*/bin"];
  for (const java of folders.flatMap((folder) => globSync(join(folder, "java")))) {
    const printed = await runCommand(java, ["--version"]).catch(() => "");
    if (Number(/^\w+ (\d+)/.exec(printed)?.[1]) === release) return java;
  }
  throw new Error(`Java ${release} is neither on PATH nor in /usr/lib/jvm: install OpenJDK`);
}

/** Returns the class path. */
export async function installJava(
  file: string,
  artifacts: readonly string[],
  release = 25,
): Promise<string> {
  const jars = await mavenClasses(artifacts);
  const args = ["--release", `${release}`, sourceOf(file)];
  const key = [jars, `${release}`, await readFile(sourceOf(file), "utf8")];
  return `${jars}:${await cached(key, (folder) => compileJava(args, jars, folder))}`;
}

/** Returns the command that runs the file. */
export async function installPython(
  file: string,
  packages: readonly string[],
  version = PYTHON_VERSION,
): Promise<string[]> {
  const key = ["venv", await runPython(["-V"], version), ...packages];
  const home = await cached(key, (folder) => installVenv(folder, packages, version));
  return [pythonIn(home), "-u", sourceOf(file)];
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
