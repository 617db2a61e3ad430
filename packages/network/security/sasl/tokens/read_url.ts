// Reads the text behind a URL: where an identity provider publishes its keys.

import { fileURLToPath } from "node:url";
import { Fault, type Files, reason } from "@odradek/base";
import { decodeText } from "@odradek/base/texts/decode";
import { boundedText } from "./bounded_text.ts";

const TIMEOUT_MS = 10_000;
/** A set of keys or a token has a few kilobytes. */
const FILE_BYTES_MAX = 1024 * 1024;

/** `http:`, `https:` or `file:`. Throws Fault if there is nothing to read. */
export async function readUrl(url: string, files: Files): Promise<string> {
  if (!url.startsWith("file:")) return await fetchText(url);
  const path = fileURLToPath(url);
  const bytes = await files.readWhole(path, FILE_BYTES_MAX);
  if (bytes === undefined) throw new Fault("configuration", `${path} does not exist`);
  try {
    return decodeText(bytes);
  } catch (cause) {
    throw new Fault("configuration", `Cannot read "${path}": ${reason(cause)}`, { cause });
  }
}

async function fetchText(url: string): Promise<string> {
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const headers = { accept: "application/json" };
    // Where a redirection leads is not among the allowed addresses.
    const { ok, status, body } = await fetch(url, { signal, headers, redirect: "error" });
    if (!ok || body === null) throw new Error(`status ${status}`);
    return await boundedText(body);
  } catch (error) {
    const { cause = error } = error as Error;
    throw new Fault("network", `cannot fetch ${url}: ${reason(cause)}`);
  }
}
