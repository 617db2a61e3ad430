// The files of profiles: `profiles/NAME.properties` has client properties, and `default-profile`
// a name. Only their owner may access them.

import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname, isAbsolute, join } from "node:path";
import { reason } from "@odradek/base";
import { storedValue } from "@odradek/base/texts/properties";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";

const NAME = /^[a-z0-9][\w.-]{0,63}$/i;
const EXTENSION = ".properties";
const DEFAULT_FILE = "default-profile";
const IS_WINDOWS = process.platform === "win32";

/** Every method throws Failure for an invalid name or a file system error. */
export class ProfileStore {
  /** Undefined without a home directory. */
  readonly #folder: string | undefined;

  constructor(environment: Terminal["environment"]) {
    const { XDG_CONFIG_HOME: config = "", HOME: home, APPDATA: appData } = environment;
    if (isAbsolute(config)) this.#folder = join(config, "odradek");
    else if (IS_WINDOWS && appData) this.#folder = join(appData, "odradek");
    else if (home) this.#folder = join(home, ".config", "odradek");
  }

  pathOf(name: string): string {
    if (NAME.test(name)) return this.#path("profiles", name + EXTENSION);
    const expected = "up to 64 letters, digits and . _ -, starting with a letter or digit";
    throw new Failure(`Invalid profile name ${JSON.stringify(name)}: expected ${expected}`);
  }

  async names(): Promise<string[]> {
    if (this.#folder === undefined) return [];
    const files = (await attempt(readdir(this.#path("profiles")), ["ENOENT"])) ?? [];
    return files
      .flatMap((file) => (file.endsWith(EXTENSION) ? file.slice(0, -EXTENSION.length) : []))
      .filter((name) => NAME.test(name))
      .sort();
  }

  async has(name: string): Promise<boolean> {
    return (await attempt(stat(this.pathOf(name)), ["ENOENT"])) !== undefined;
  }

  /** The path of a profile that exists and is private. */
  async checkedPath(name: string): Promise<string> {
    const path = this.pathOf(name);
    const stats = await attempt(stat(path), ["ENOENT"]);
    if (stats === undefined) throw unknownProfile(name);
    // Windows has no mode bits. There, a file inherits the private ACL of the user's folder.
    if (IS_WINDOWS || (stats.mode & 0o077) === 0) return path;
    throw new Failure(`Other users can access profile ${name}: run chmod 600 "${path}"`);
  }

  async write(name: string, properties: ReadonlyMap<string, string>): Promise<void> {
    const lines = Array.from(properties, ([key, value]) => {
      // In a value, these characters need no escape, and the file is easier to edit without.
      const text = storedValue(value).replaceAll(/\\([=:#!])/g, "$1");
      return `${storedValue(key).replaceAll(/\\? /g, "\\ ")}=${text}\n`;
    });
    await attempt(replaceFile(this.pathOf(name), lines.join("")));
  }

  async delete(name: string): Promise<void> {
    if (!(await this.has(name))) throw unknownProfile(name);
    await attempt(rm(this.pathOf(name)));
    if ((await this.defaultName()) === name) await this.setDefault(undefined);
  }

  async defaultName(): Promise<string | undefined> {
    if (this.#folder === undefined) return undefined;
    const path = this.#path(DEFAULT_FILE);
    // A service account often has a home directory that it cannot enter.
    if (!(await attempt(stat(path), ["ENOENT", "ENOTDIR", "EACCES"]))) return undefined;
    return (await attempt(readFile(path, "utf8")))?.trim() || undefined;
  }

  async setDefault(name: string | undefined): Promise<void> {
    const path = this.#path(DEFAULT_FILE);
    if (name === undefined) return await attempt(rm(path, { force: true }));
    await this.checkedPath(name);
    await attempt(replaceFile(path, `${name}\n`));
  }

  #path(...parts: string[]): string {
    if (this.#folder !== undefined) return join(this.#folder, ...parts);
    throw new Failure("Profiles need a home directory: set HOME or XDG_CONFIG_HOME");
  }
}

function unknownProfile(name: string): Failure {
  return new Failure(`Profile ${name} does not exist: see odradek profile list`);
}

/** Returns undefined for the error codes in `absent`. */
async function attempt<T>(
  work: Promise<T>,
  absent: readonly string[] = [],
): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (absent.includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw new Failure(`Cannot access the profiles: ${reason(error)}`, { cause: error });
  }
}

/** The file is never partly written, nor readable by others. */
async function replaceFile(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  const temporary = `${path}.${process.pid}.tmp`;
  try {
    await writeFile(temporary, text, { mode: 0o600, flag: "wx", flush: true });
    await rename(temporary, path);
  } finally {
    await rm(temporary, { force: true });
  }
}
