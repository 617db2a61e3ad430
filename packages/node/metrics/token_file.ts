// Shows metrics only to those who know the token in a file.

import { createHash, timingSafeEqual } from "node:crypto";
import { Fault, reason } from "@odradek/base";
import { decodeText } from "@odradek/base/texts/decode";
import { CONFIG_FILE_BYTES_MAX } from "@odradek/base/texts/size_limits";
import { readFileUpTo } from "@odradek/log/disk/size_limit";
import { ALLOW_PLACEHOLDERS } from "@odradek/metadata/configs/credentials/checks";
import { placeholderProblem } from "@odradek/metadata/configs/credentials/placeholder";

const KEY = "odradek.metrics.token.file";

/** Probes of containers cannot send tokens. These pages only say whether the node is well. */
const OPEN: ReadonlySet<string> = new Set(["/livez", "/readyz"]);

/**
 * Compares the header Authorization with `Bearer` and the token. The file is read for each request,
 * so a new token counts at once. Throws Fault "configuration" if it has none.
 */
export async function admitsBearers(
  file: string,
  allowsPlaceholder = false,
): Promise<(path: string, authorization: string | undefined) => Promise<boolean>> {
  await readToken(file, allowsPlaceholder);
  return async (path, authorization = "") => {
    if (OPEN.has(path)) return true;
    const [, given] = /^Bearer +(\S+)$/i.exec(authorization.trim()) ?? [];
    return given !== undefined && isSame(given, await readToken(file, allowsPlaceholder));
  };
}

async function readToken(file: string, allowsPlaceholder: boolean): Promise<string> {
  let text: string;
  try {
    text = decodeText(await readFileUpTo(file, CONFIG_FILE_BYTES_MAX));
  } catch (error) {
    const subject = error instanceof TypeError ? `${KEY}="${file}"` : KEY;
    throw new Fault("configuration", `Cannot use ${subject}: ${reason(error)}`, { cause: error });
  }
  const [line = ""] = text.trim().split(/[\r\n]/, 1);
  const problem = placeholderProblem(line, `${ALLOW_PLACEHOLDERS}=true`);
  if (problem !== undefined && !allowsPlaceholder) {
    throw new Fault("configuration", `Cannot use ${KEY}: the token in "${file}" ${problem}`);
  }
  const [token = ""] = text.trim().split(/\s/);
  if (token !== "") return token;
  throw new Fault("configuration", `Cannot use ${KEY}: there is no token in "${file}"`);
}

/** Takes the same time wherever they differ. */
function isSame(one: string, other: string): boolean {
  const digest = (text: string): Buffer => createHash("sha256").update(text).digest();
  return timingSafeEqual(digest(one), digest(other));
}
