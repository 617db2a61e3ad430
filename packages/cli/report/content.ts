// The files of a report that is there, as a zip or unpacked.

import { openAsBlob } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { join, relative, sep } from "node:path";
import { reason } from "@odradek/base";
import { sizeText } from "@odradek/base/texts/size_limits.mjs";
import { readFileUpTo } from "@odradek/log/disk/size_limit";
import type { ReportContent } from "@odradek/operations/diagnosis/facts/content";
import {
  BlobReader,
  type FileEntry,
  Uint8ArrayWriter,
  ZipReader,
} from "@zip.js/zip.js/index-native.js";
import { Failure } from "../failure.ts";
import { MANIFEST } from "@odradek/operations/diagnosis/facts/manifest";

export type { ReportContent };

/** The largest file that is read into memory. */
const FILE_BYTES_MAX = 512 << 20;

type ReadFile = ReportContent["bytes"];

function contentOf(names: readonly string[], bytes: ReadFile): ReportContent {
  return { names, bytes, text: async (name) => (await bytes(name))?.toString() };
}

/** Throws Failure for what is no report. */
export async function openReport(path: string): Promise<ReportContent> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) throw new Failure(`${path} does not exist`);
  const content = found.isDirectory() ? await openFolder(path) : await openZip(path);
  if (!content.names.includes(MANIFEST)) {
    throw new Failure(`${path} is not an Odradek report: it has no ${MANIFEST}`);
  }
  return content;
}

async function openFolder(path: string): Promise<ReportContent> {
  const entries = await readdir(path, { recursive: true, withFileTypes: true });
  const names = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(path, join(parentPath, name)).replaceAll(sep, "/"));
  return contentOf(names, async (name) => {
    if (!names.includes(name)) return undefined;
    const { buffer, byteOffset, length } = await readFileUpTo(join(path, name), FILE_BYTES_MAX);
    return Buffer.from(buffer, byteOffset, length);
  });
}

async function openZip(path: string): Promise<ReportContent> {
  const files = new Map<string, FileEntry>();
  try {
    const entries = await new ZipReader(new BlobReader(await openAsBlob(path))).getEntries();
    for (const entry of entries) if (!entry.directory) files.set(entry.filename, entry);
  } catch (error) {
    throw new Failure(`${path} is not a zip file, or is truncated: ${reason(error)}`, {
      cause: error,
    });
  }
  return contentOf([...files.keys()], async (name) => {
    const entry = files.get(name);
    if (entry === undefined) return undefined;
    if (entry.uncompressedSize > FILE_BYTES_MAX) {
      const sizes = `${entry.uncompressedSize} bytes, and the limit is ${sizeText(FILE_BYTES_MAX)}`;
      throw new Failure(`${name} has ${sizes}; extract it from ${path} to read it`);
    }
    return Buffer.from(await entry.getData(new Uint8ArrayWriter()));
  });
}
