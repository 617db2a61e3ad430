// An object store in a local folder, for one node. An object is written and synced under
// `.incomplete`, and then renamed to its key. A failure here never takes a log directory offline.

import { createHash, randomUUID } from "node:crypto";
import * as fs from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { assert } from "@odradek/base";
import { DIRECTORY_MODE, FILE_MODE } from "@odradek/base/file_modes";
import { diskFault, errorCode } from "@odradek/log/disk/errors";
import { readInto } from "@odradek/log/disk/pinned_file";
import { atMost } from "@odradek/base/async/at_most";
import { syncContent, syncWhole } from "@odradek/native/files/sync";
import { missingObject, StorageError, truncatedObject } from "../failure.ts";
import type { ListedObject, ListingPage, MultipartUpload, Objects } from "./objects.ts";

/** A hung folder must leave threads of Node's pool to the log directories. */
const READS_MAX = 3;
const OTHER_OPERATIONS_MAX = 4;
/** A temporary file of this age was left by a crash. */
const ABANDONED_MS = 3_600_000;

export class FolderObjects implements Objects {
  readonly #root: string;
  readonly #incomplete: string;
  readonly #pageKeys: number;
  /** The configuration key that errors name. */
  readonly #rootKey: string;
  readonly #reads = atMost(READS_MAX);
  readonly #others = atMost(OTHER_OPERATIONS_MAX);
  /** Serializes access to names: `readdir` could miss both a new manifest and the deleted one. */
  readonly #names = atMost(1);
  #isPrepared = false;

  constructor(root: string, pageKeys = 1000, configPrefix = "rsm.config.storage.") {
    this.#root = resolve(root);
    this.#incomplete = join(this.#root, ".incomplete");
    this.#pageKeys = pageKeys;
    this.#rootKey = `${configPrefix}root`;
  }

  put(key: string, bytes: Uint8Array): Promise<void> {
    return this.#run("write", key, async (path) => {
      const temporary = await this.#createTemporary(key);
      try {
        await writeSynced(temporary, bytes, 0);
        await this.#install(temporary, path);
      } catch (error) {
        await fs.rm(temporary, { force: true });
        throw error;
      }
    });
  }

  async beginUpload(key: string): Promise<MultipartUpload> {
    const temporary = await this.#run("write", key, () => this.#createTemporary(key));
    return {
      // Syncing each part limits the dirty pages that a log's sync may have to wait for.
      putPart: ({ bytes, position }) =>
        this.#run("write", key, () => writeSynced(temporary, bytes, position)),
      complete: () => this.#run("write", key, (path) => this.#install(temporary, path)),
    };
  }

  abortUploads(key: string): Promise<void> {
    return this.#run("delete", key, async () => {
      const names = (await unlessAbsent(fs.readdir(this.#incomplete))) ?? [];
      for (const name of names.filter((one) => one.startsWith(hashOf(key)))) {
        await unlessAbsent(fs.unlink(join(this.#incomplete, name)));
      }
    });
  }

  get(key: string, position: number, target: Uint8Array): Promise<void> {
    return this.#run("read", key, async (path) => {
      await using file = await unlessAbsent(fs.open(path, "r"));
      if (file === undefined) {
        await this.#checkRoot();
        throw missingObject(key);
      }
      const length = await readInto(file, target, position);
      if (length < target.length) throw truncatedObject(key, position + target.length);
    });
  }

  list(prefix: string, token = ""): Promise<ListingPage> {
    return this.#run("list", prefix, () =>
      this.#names(async () => {
        await this.#checkRoot();
        const objects: ListedObject[] = [];
        for await (const key of this.#keysAfter(prefix, token)) {
          if (objects.length === this.#pageKeys) return { objects, next: objects.at(-1)?.key };
          objects.push({ key, sizeBytes: (await fs.stat(join(this.#root, key))).size });
        }
        return { objects, next: undefined };
      }),
    );
  }

  delete(key: string): Promise<void> {
    return this.#run("delete", key, (path) =>
      this.#names(async () => {
        await unlessAbsent(fs.unlink(path));
        let folder = dirname(path);
        while (folder !== this.#root && (await removeIfEmpty(folder))) folder = dirname(folder);
      }),
    );
  }

  close(): void {
    // No file stays open between calls.
  }

  async #run<T>(verb: string, key: string, action: (path: string) => Promise<T>): Promise<T> {
    assert(!key.split("/").includes(".."), "A key stays within the folder", { key });
    const path = join(this.#root, key);
    try {
      return await (verb === "read" ? this.#reads : this.#others)(() => action(path));
    } catch (error) {
      if (error instanceof StorageError) throw error;
      this.#isPrepared = false;
      const { message } = diskFault(verb, path, error);
      throw new StorageError("unavailable", `${message}; check ${this.#rootKey}`);
    }
  }

  /** The launcher creates the root. If it has disappeared, the store is down, not empty. */
  async #checkRoot(): Promise<void> {
    await fs.stat(this.#root);
  }

  async *#keysAfter(prefix: string, after: string): AsyncGenerator<string> {
    const reading = fs.readdir(join(this.#root, prefix), { withFileTypes: true });
    const entries = (await unlessAbsent(reading)) ?? [];
    const keys = entries.map((entry) => `${prefix}${entry.name}${entry.isDirectory() ? "/" : ""}`);
    for (const key of keys.sort()) {
      if (!key.endsWith("/")) {
        if (key > after) yield key;
      } else if (key > after || after.startsWith(key)) yield* this.#keysAfter(key, after);
    }
  }

  async #createTemporary(key: string): Promise<string> {
    if (!this.#isPrepared) await this.#names(() => this.#prepare());
    const path = join(this.#incomplete, `${hashOf(key)}-${randomUUID()}`);
    await fs.writeFile(path, "", { flag: "wx", mode: FILE_MODE });
    return path;
  }

  async #prepare(): Promise<void> {
    await this.#checkRoot();
    await makeSyncedFolder(this.#incomplete);
    for (const name of await fs.readdir(this.#incomplete)) {
      const path = join(this.#incomplete, name);
      const status = await unlessAbsent(fs.stat(path));
      if (status && status.mtimeMs < Date.now() - ABANDONED_MS) await fs.rm(path, { force: true });
    }
    this.#isPrepared = true;
  }

  async #install(temporary: string, path: string): Promise<void> {
    await this.#names(async () => {
      await makeSyncedFolder(dirname(path));
      await fs.rename(temporary, path);
    });
    await syncFolder(dirname(path));
  }
}

function hashOf(key: string): string {
  return createHash("sha256").update(key).digest("hex");
}

async function writeSynced(path: string, bytes: Uint8Array, position: number): Promise<void> {
  await using file = await fs.open(path, "r+");
  for (let done = 0; done < bytes.length;) {
    done += (await file.write(bytes, done, bytes.length - done, position + done)).bytesWritten;
  }
  await syncContent(file.fd);
}

async function makeSyncedFolder(path: string): Promise<void> {
  if ((await unlessAbsent(fs.stat(path))) !== undefined) return;
  await makeSyncedFolder(dirname(path));
  await fs.mkdir(path, DIRECTORY_MODE);
  await syncFolder(dirname(path));
}

async function syncFolder(path: string): Promise<void> {
  await using folder = await fs.open(path, "r");
  await syncWhole(folder.fd);
}

/** Any error only leaves a folder, which is not an object. */
function removeIfEmpty(folder: string): Promise<boolean> {
  return fs.rmdir(folder).then(
    () => true,
    () => false,
  );
}

async function unlessAbsent<T>(operation: Promise<T>): Promise<T | undefined> {
  try {
    return await operation;
  } catch (error) {
    if (errorCode(error) === "ENOENT") return undefined;
    throw error;
  }
}
