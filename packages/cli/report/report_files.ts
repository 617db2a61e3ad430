// Streams the files of a report, from its zip file or from the directory it was extracted to.

import { createReadStream, openAsBlob } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { join, relative, sep } from "node:path";
import { reason } from "@odradek/base";
import { MANIFEST } from "@odradek/operations/diagnosis/facts/manifest";
import { BlobReader, type FileEntry, ZipReader } from "@zip.js/zip.js/index-native.js";
import { Failure } from "../failure.ts";

export interface ReportFiles {
  readonly names: readonly string[];
  /** Empty for a missing file. Throws Failure for an unreadable or corrupt one. */
  read(name: string): AsyncIterable<Uint8Array>;
}

/** The same as that of a file stream. */
const CHUNK_BYTES = 64 * 1024;

type Sources = Map<string, () => AsyncIterable<Uint8Array>>;

/** Throws Failure if `path` is not a report. */
export async function openReportFiles(path: string): Promise<ReportFiles> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) throw new Failure(`${path} does not exist`);
  const sources = found.isDirectory() ? await openFolder(path) : await openZip(path);
  if (!sources.has(MANIFEST)) {
    throw new Failure(`${path} is not an Odradek report: it has no ${MANIFEST}`);
  }
  return {
    names: [...sources.keys()],
    async *read(name) {
      try {
        yield* sources.get(name)?.() ?? [];
      } catch (cause) {
        throw new Failure(`Cannot read ${name} of ${path}: ${reason(cause)}`, { cause });
      }
    },
  };
}

async function openFolder(path: string): Promise<Sources> {
  const sources: Sources = new Map();
  for (const entry of await readdir(path, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const file = join(entry.parentPath, entry.name);
    sources.set(relative(path, file).replaceAll(sep, "/"), () => createReadStream(file));
  }
  return sources;
}

async function openZip(path: string): Promise<Sources> {
  const sources: Sources = new Map();
  try {
    for (const entry of await new ZipReader(new BlobReader(await openAsBlob(path))).getEntries()) {
      if (!entry.directory) sources.set(entry.filename, () => decompress(entry));
    }
  } catch (cause) {
    throw new Failure(`${path} is not a zip file, or is truncated: ${reason(cause)}`, { cause });
  }
  return sources;
}

function decompress(entry: FileEntry): AsyncIterable<Uint8Array> {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const writer = writable.getWriter();
  const write = async (chunk: Uint8Array): Promise<void> => {
    for (let at = 0; at < chunk.length; at += CHUNK_BYTES) {
      await writer.write(chunk.subarray(at, at + CHUNK_BYTES));
    }
  };
  // The library closes its output even after an error, which would look like the end of the file.
  void entry
    .getData(new WritableStream({ write }))
    .then(() => writer.close())
    .catch((error: unknown) => writer.abort(error));
  return readable;
}
