// Reads the files of a report for the diagnosis, within a memory budget, and lists those that it
// could not read completely.

import { constants } from "node:buffer";
import { sizeText } from "@odradek/base/texts/size_limits";
import type { LineVisitor, ReportContent } from "@odradek/operations/diagnosis/facts/content";
import { exceedsLimit, LARGE_INPUT_REMEDY } from "@odradek/operations/input_limits";
import { countValues, noteInput } from "../input/memory.ts";
import { openReportFiles, type ReportFiles } from "./report_files.ts";

export type { ReportContent };

export interface ReportLimits {
  /** The longest JSON document or line, and the part of a log's end that is read. */
  readonly textBytes: number;
  /** The estimated memory of the parsed content of all files. */
  readonly keptBytes: number;
  /** What a file may keep beyond that, so that a large file does not displace the small ones. */
  readonly reservedBytes: number;
}

const LIMITS: ReportLimits = { textBytes: 32 << 20, keptBytes: 160 << 20, reservedBytes: 1 << 20 };
/** The memory of a parsed JSON value, in addition to its characters. */
const VALUE_BYTES = 32;
const LINE_FEED = 0x0a;

/** Throws Failure if `path` is not a report. */
export async function openReport(path: string, limits = LIMITS): Promise<OpenedReport> {
  return new OpenedReport(await openReportFiles(path), limits);
}

export class OpenedReport implements ReportContent, ReportFiles {
  readonly names: readonly string[];
  readonly read: ReportFiles["read"];
  /** The reason for each file that was read in part or not at all. */
  readonly incomplete = new Map<string, string>();
  readonly #limits: ReportLimits;
  #keptBytes = 0;

  constructor({ names, read }: ReportFiles, limits: ReportLimits) {
    this.names = names;
    this.read = read;
    this.#limits = limits;
  }

  readonly text = async (name: string): Promise<string | undefined> => {
    if (!this.names.includes(name)) return undefined;
    const isLog = name.endsWith(".log");
    const chunks: Uint8Array[] = [];
    let [bytes, isTruncated] = [0, false];
    for await (const chunk of this.read(name)) {
      noteInput(chunk.length);
      chunks.push(chunk);
      bytes += chunk.length;
      while (this.#isTooLong(bytes)) {
        if (!isLog) return this.#noteIncomplete(name, "too large to check");
        bytes -= chunks.shift()?.length ?? 0;
        isTruncated = true;
      }
    }
    const content = Buffer.concat(chunks);
    if (isTruncated) {
      this.#noteIncomplete(name, `only the last ${sizeText(this.#limits.textBytes)} were checked`);
    }
    const text = content.toString("utf8", isTruncated ? content.indexOf(LINE_FEED) + 1 : 0);
    if (isLog) return text;
    const cost = memoryOf(text);
    if (!this.#fits(cost, 0)) return this.#noteIncomplete(name, "too large to check");
    this.#keptBytes += cost;
    return text;
  };

  async lines(name: string, visit: LineVisitor): Promise<void> {
    let keptOfFile = 0;
    for await (const lines of this.#split(name)) {
      for (const line of lines) {
        // Most lines fit even if every character were a value, and need no counting.
        const isSafe = this.#fits(2 * VALUE_BYTES * line.length, keptOfFile);
        if (!isSafe && !this.#fits(memoryOf(line), keptOfFile)) {
          return this.#noteIncomplete(name, "too large, so only the first lines were checked");
        }
        if (!visit(line)) continue;
        const cost = memoryOf(line);
        keptOfFile += cost;
        this.#keptBytes += cost;
      }
    }
  }

  /** The non-empty lines of each chunk. Each is decoded alone: a substring retains its source. */
  async *#split(name: string): AsyncGenerator<string[]> {
    let parts: Uint8Array[] = [];
    let bytes = 0;
    const endLine = (lines: string[]): string[] => {
      if (this.#isTooLong(bytes)) this.#noteIncomplete(name, "a line is too long to check");
      else if (bytes > 0) lines.push(Buffer.concat(parts).toString());
      [parts, bytes] = [[], 0];
      return lines;
    };
    for await (const { buffer, byteOffset, length } of this.read(name)) {
      noteInput(length);
      const chunk = Buffer.from(buffer, byteOffset, length);
      const lines: string[] = [];
      for (let start = 0; start < chunk.length;) {
        const found = chunk.indexOf(LINE_FEED, start);
        const end = found < 0 ? chunk.length : found;
        if (found < 0 || bytes > 0) {
          bytes += end - start;
          if (!this.#isTooLong(bytes)) parts.push(chunk.subarray(start, end));
          if (found >= 0) endLine(lines);
        } else if (end > start) lines.push(chunk.toString("utf8", start, end));
        start = end + 1;
      }
      yield lines;
    }
    yield endLine([]);
  }

  #isTooLong(bytes: number): boolean {
    return exceedsLimit(bytes, this.#limits.textBytes) || bytes > constants.MAX_STRING_LENGTH;
  }

  #fits(cost: number, keptOfFile: number): boolean {
    const { keptBytes, reservedBytes } = this.#limits;
    return keptOfFile + cost <= reservedBytes || !exceedsLimit(this.#keptBytes + cost, keptBytes);
  }

  #noteIncomplete(name: string, problem: string): undefined {
    this.incomplete.set(name, `${problem}; ${LARGE_INPUT_REMEDY}`);
  }
}

function memoryOf(json: string): number {
  return json.length + VALUE_BYTES * (1 + countValues(json));
}
