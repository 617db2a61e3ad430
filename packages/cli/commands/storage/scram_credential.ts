// `--add-scram 'SCRAM-SHA-256=[name=alice,password=secret]'`: the password may also be in a
// file, or be typed.

import { scramCredential } from "@odradek/node/formatting/first_users";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { readPassword } from "../../flags/password.ts";
import type { Terminal } from "../../terminal.ts";

/** Also with `password-file=…`; without any password it asks for one, if somebody can type it. */
export async function scramCredentials(
  texts: readonly string[],
  terminal: Terminal,
): Promise<MetadataRecordDraft[]> {
  const credentials: MetadataRecordDraft[] = [];
  // One after the other: each may ask for its password.
  for (const text of texts) {
    const parts = text.replace(/^[^=]+=\[|\]$/g, "").split(",");
    const textOf = (key: string): string | undefined =>
      parts.find((part) => part.trim().startsWith(`${key}=`))?.trim().slice(key.length + 1);
    const of = textOf("name");
    const isComplete = of === undefined || textOf("saltedpassword") !== undefined;
    const [password, file] = [textOf("password"), textOf("password-file")];
    const sources = { password, file, isVerbatim: textOf("verbatim") === "true" };
    const given = isComplete ? undefined : await readPassword({ ...sources, of }, terminal);
    credentials.push(scramCredential(text, given));
  }
  return credentials;
}
