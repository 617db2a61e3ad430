// Reads the files of a report, from its zip file or from the directory it was extracted to.

import { createReadStream, openAsBlob } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { join, relative, sep } from "node:path";
import { reason } from "@odradek/base";
import { sizeText } from "@odradek/base/texts/size_limits.mjs";
import { readFileUpTo } from "@odradek/log/disk/size_limit";
import type { ReportContent } from "@odradek/operations/diagnosis/facts/content";
import { exceedsLimit, LARGE_INPUT_REMEDY } from "@odradek/operations/input_limits";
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

/** The diagnosis reads this much of the end of a log. */
const LOG_BYTES_MAX = 32 << 20;

interface ReportFiles extends Omit<ReportContent, "text"> {
  /** Streams one of `names`, whatever its size. */
  copy(name: string, write: (chunk: Uint8Array) => void | Promise<void>): Promise<void>;
}

export type OpenedReport = ReportFiles & ReportContent;

async function readLogTail(files: ReportFiles, name: string, warn: () => void): Promise<string> {
  const chunks: Uint8Array[] = [];
  let [bytes, isTruncated] = [0, false];
  await files.copy(name, (chunk) => {
    chunks.push(chunk);
    bytes += chunk.length;
    while (chunks.length > 1 && exceedsLimit(bytes, LOG_BYTES_MAX)) {
      bytes -= chunks.shift()?.length ?? 0;
      isTruncated = true;
    }
    if (bytes <= FILE_BYTES_MAX) return;
    throw new Failure(`${name} exceeds the limit of ${sizeText(FILE_BYTES_MAX)}`);
  });
  if (isTruncated) warn();
  const tail = Buffer.concat(chunks);
  return tail.toString("utf8", isTruncated ? tail.indexOf("\n") + 1 : 0);
}

/** Throws Failure if `path` is not a report. `warn` is called once for each partly read log. */
export async function openReport(
  path: string,
  warn?: (message: string) => void,
): Promise<OpenedReport> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) throw new Failure(`${path} does not exist`);
  const content = found.isDirectory() ? await openFolder(path) : await openZip(path);
  if (!content.names.includes(MANIFEST)) {
    throw new Failure(`${path} is not an Odradek report: it has no ${MANIFEST}`);
  }
  const truncated = new Set<string>();
  const text = async (name: string): Promise<string | undefined> => {
    const isLog = name.endsWith(".log") && content.names.includes(name);
    if (!isLog) return (await content.bytes(name))?.toString();
    return await readLogTail(content, name, () => {
      const what = `Only the last ${sizeText(LOG_BYTES_MAX)} of ${name} are checked`;
      if (!truncated.has(name)) warn?.(`${what}; ${LARGE_INPUT_REMEDY}`);
      truncated.add(name);
    });
  };
  return { ...content, text };
}

async function openFolder(path: string): Promise<ReportFiles> {
  const entries = await readdir(path, { recursive: true, withFileTypes: true });
  const names = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(path, join(parentPath, name)).replaceAll(sep, "/"));
  const bytes: ReportFiles["bytes"] = async (name) => {
    if (!names.includes(name)) return undefined;
    const { buffer, byteOffset, length } = await readFileUpTo(join(path, name), FILE_BYTES_MAX);
    return Buffer.from(buffer, byteOffset, length);
  };
  const copy: ReportFiles["copy"] = async (name, write) => {
    for await (const chunk of createReadStream(join(path, name))) await write(chunk);
  };
  return { names, bytes, copy };
}

async function openZip(path: string): Promise<ReportFiles> {
  const files = new Map<string, FileEntry>();
  try {
    const entries = await new ZipReader(new BlobReader(await openAsBlob(path))).getEntries();
    for (const entry of entries) if (!entry.directory) files.set(entry.filename, entry);
  } catch (error) {
    throw new Failure(`${path} is not a zip file, or is truncated: ${reason(error)}`, {
      cause: error,
    });
  }
  const bytes: ReportFiles["bytes"] = async (name) => {
    const entry = files.get(name);
    if (entry === undefined) return undefined;
    if (entry.uncompressedSize > FILE_BYTES_MAX) {
      const sizes = `${entry.uncompressedSize} bytes, and the limit is ${sizeText(FILE_BYTES_MAX)}`;
      throw new Failure(`${name} has ${sizes}; extract it from ${path} to read it`);
    }
    return Buffer.from(await entry.getData(new Uint8ArrayWriter()));
  };
  const copy: ReportFiles["copy"] = async (name, write) => {
    await files.get(name)?.getData(new WritableStream({ write }));
  };
  return { names: [...files.keys()], bytes, copy };
}
