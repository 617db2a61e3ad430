// Masks the long passwords of the node's configuration wherever they occur in a report. This is a
// last resort: command lines and configs are redacted by their keys, whatever their values are.

import { HIDDEN, type NodeConfig } from "@odradek/metadata/configs/mod";
import { brokerDefinition } from "@odradek/metadata/configs/catalogue";
import type { ReportPart } from "./report_file.ts";

/**
 * Masking discloses a password that can be guessed: a client can get its guesses into the log, and
 * a password such as `kafka` leaves gaps in known text.
 */
const LENGTH_MIN = 20;
/** Passwords within an entry of JAAS. */
const QUOTED =
  /(?:password|secret|user_[^=\s]*)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)')/gi;

/** The longest first, since one may begin as another does. */
export function secretsOf({
  config,
  loginSources,
}: Pick<NodeConfig, "config" | "loginSources">): string[] {
  const { jaasFile } = loginSources;
  const sensitive = [...config.settings.values()].filter(
    ({ name }) => brokerDefinition(name)?.sensitive ?? /password|secret|jaas/i.test(name),
  );
  const texts = sensitive.map(({ text }) => text);
  // A JAAS entry is long, but only its passwords are unknown.
  const whole = sensitive.filter(({ name }) => !/jaas/i.test(name)).map(({ text }) => text);
  const quoted = [...texts, ...(jaasFile === undefined ? [] : [jaasFile.text])].flatMap((text) =>
    [...text.matchAll(QUOTED)].map(([, one, other]) => one ?? other ?? ""),
  );
  // A JAAS file may take its passwords from Java properties.
  const substituted = [...(jaasFile?.properties ?? [])]
    .filter(([name]) => quoted.some((password) => password.includes(`\${${name}}`)))
    .map(([, value]) => value);
  return [...new Set([...whole, ...quoted, ...substituted])]
    .filter(({ length }) => length >= LENGTH_MIN)
    .sort((a, b) => b.length - a.length);
}

/** Text files without any of the secrets. Memory and profiles are left as they are. */
export async function* withoutSecrets(
  parts: AsyncIterable<ReportPart>,
  secrets: readonly string[],
): AsyncGenerator<ReportPart> {
  const found = [...secrets, ...secrets.map((one) => JSON.stringify(one).slice(1, -1))];
  for await (const part of parts) {
    if (/\.(gz|cpuprofile)$/.test(part.name)) {
      yield part;
      continue;
    }
    const { buffer, byteOffset, length } = part.bytes;
    const bytes = Buffer.from(buffer, byteOffset, length);
    const present = new Set(found.filter((one) => bytes.includes(one)));
    if (present.size === 0) yield part;
    else {
      let text = bytes.toString();
      for (const one of present) text = text.replaceAll(one, HIDDEN);
      yield { ...part, bytes: Buffer.from(text) };
    }
  }
}
