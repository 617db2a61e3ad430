// Reads the files that flags name, up to a size limit, and decodes them. `-` is standard input.

import { createReadStream, fstatSync, statSync } from "node:fs";
import { Fault, reason } from "@odradek/base";
import { decodeText } from "@odradek/base/texts/decode";
import { CONFIG_FILE_BYTES_MAX, sizeText } from "@odradek/base/texts/size_limits";
import { checkSize, readFileUpTo, readStreamUpTo } from "@odradek/log/disk/size_limit";
import { parseProperties } from "@odradek/metadata/configs/sources/properties";
import { noteInput } from "../input/memory.ts";

/** Throws Fault "configuration" if the file is unreadable, too large, or not Unicode. */
export async function readText(path: string, bytesMax = CONFIG_FILE_BYTES_MAX): Promise<string> {
  const bytes = await readBytes(path, bytesMax);
  if (bytesMax > CONFIG_FILE_BYTES_MAX) noteInput(bytes.length);
  return await naming(path, () => decodeText(bytes));
}

/** By name; of one that comes twice, the last. Fault "configuration" if it cannot be read. */
export async function readProperties(path: string): Promise<Map<string, string>> {
  const text = await readText(path);
  return new Map(parseProperties(text, `"${path}"`).map((one) => [one.name, one.text]));
}

/** In a container, opening /dev/stdin often fails because it belongs to another user. */
const STANDARD_INPUT = ["-", "/dev/stdin"];
/** Standard input can be read only once, and a command may need it again. */
let input: Promise<Uint8Array> | undefined;

/** Throws Fault "configuration" if the file, pipe or device is unreadable or too large. */
async function readBytes(path: string, bytesMax: number): Promise<Uint8Array> {
  return await naming(path, () => {
    if (!STANDARD_INPUT.includes(path)) return readFileUpTo(path, bytesMax);
    const stats = fstatSync(0);
    if (stats.isFile()) checkSize(path, stats, bytesMax);
    input ??= readStreamUpTo(process.stdin, path, bytesMax);
    return input;
  });
}

/** Streams a file, pipe or device. Throws Fault "configuration" if it is too large. */
export async function* readChunks(path: string, bytesMax: number): AsyncGenerator<Uint8Array> {
  const isStandardInput = STANDARD_INPUT.includes(path);
  const stats = isStandardInput ? fstatSync(0) : statSync(path);
  if (stats.isFile()) checkSize(path, stats, bytesMax);
  let bytes = 0;
  for await (const chunk of isStandardInput ? process.stdin : createReadStream(path)) {
    bytes += chunk.length;
    if (bytes > bytesMax) {
      const problem = `it is larger than the limit of ${sizeText(bytesMax)}`;
      throw new Fault("configuration", `Cannot read "${path}": ${problem}`);
    }
    yield chunk;
  }
}

/** Adds the name of the file to errors that lack it. */
async function naming<T>(path: string, read: () => T | Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof Fault) throw error;
    throw new Fault("configuration", `Cannot read "${path}": ${reason(error)}`, { cause: error });
  }
}
