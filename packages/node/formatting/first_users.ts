// The users that exist when a cluster begins. Without one, no client could create the others.

import { Fault, type Files, reason, systemRandom } from "@odradek/base";
import { decodeText } from "@odradek/base/texts/decode";
import { CONFIG_FILE_BYTES_MAX } from "@odradek/base/texts/size_limits";
import { placeholderProblem } from "@odradek/metadata/configs/credentials/placeholder";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import {
  isScramMechanism,
  randomSalt,
  saltedPassword,
  SCRAM_ITERATIONS,
  SCRAM_MECHANISMS,
  scramKeys,
  type ScramMechanism,
  type ScramSalting,
} from "@odradek/network/security/sasl/scram";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";

const KEY = "odradek.format.scram.file";

/**
 * The users in the file that `odradek.format.scram.file` names, one in each line. Throws Fault
 * "configuration" if it cannot be used: the cluster would begin without them.
 */
export async function readFirstUsers(
  { config, roles }: Pick<NodeConfig, "config" | "roles">,
  files: Pick<Files, "readWhole">,
): Promise<MetadataRecordDraft[]> {
  const path = config.value(KEY);
  if (path === null || path === "" || !roles.controller) return [];
  const bytes = await files.readWhole(path, CONFIG_FILE_BYTES_MAX);
  if (bytes === undefined) throw refused(`Cannot use ${KEY}: "${path}" does not exist`);
  const lines = decodeUsers(bytes, path)
    .split(/\r\n?|\n/)
    .map((line) => line.trim());
  return lines
    .filter((line) => line !== "" && !line.startsWith("#"))
    .map((line, i) => {
      try {
        return scramCredential(line);
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
        // The line has a password.
        throw refused(`Cannot use ${KEY}="${path}": user ${i + 1}: ${error.message}`, error);
      }
    });
}

function decodeUsers(bytes: Uint8Array, path: string): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    throw refused(`Cannot use ${KEY}="${path}": ${reason(error)}`, error);
  }
}

/**
 * What the metadata log keeps of `SCRAM-SHA-256=[name=alice,password=secret]` (KIP-900, RFC 5802).
 * `password`: counts if the text has none. Throws Fault "configuration" for another text.
 */
export function scramCredential(text: string, password?: string): MetadataRecordDraft {
  const [, mechanism = "", list] = /^([^=]+)=\[(.*)\]$/.exec(text) ?? [];
  if (list === undefined) {
    throw refused(`Cannot read --add-scram: it must be MECHANISM=[name=…,password=…]`);
  }
  if (!isScramMechanism(mechanism)) {
    throw refused(`The add-scram mechanism ${mechanism} is not supported.`);
  }
  const given = new Map(list.split(",").map(keyAndValue));
  if (given.get("verbatim") !== "true") rejectPlaceholders(given);
  if (password !== undefined && !given.has("password")) given.set("password", password);
  const user = given.get("name");
  if (user === undefined) throw refused("You must supply 'name' to add-scram");
  const iterations = iterationsOf(given.get("iterations"), mechanism);
  const salt = given.has("salt")
    ? fromBase64("salt", given.get("salt") as string)
    : randomSalt(systemRandom);
  const salted = saltedOf(given, mechanism, { salt, iterations });
  return {
    type: "UserScramCredentialRecord",
    name: user,
    mechanism: SCRAM_MECHANISMS[mechanism],
    salt,
    ...scramKeys(mechanism, salted),
    iterations,
  };
}

function rejectPlaceholders(given: ReadonlyMap<string, string>): void {
  for (const key of ["name", "password"]) {
    const problem = placeholderProblem(given.get(key) ?? "", "verbatim=true");
    if (problem !== undefined) throw refused(`The '${key}' of add-scram ${problem}`);
  }
}

function keyAndValue(text: string): [string, string] {
  const at = text.indexOf("=");
  if (at <= 0) throw refused("Cannot read --add-scram: expected key=value,… between [ and ]");
  const value = text.slice(at + 1).trim();
  return [text.slice(0, at).trim(), /^"(.*)"$/.exec(value)?.[1] ?? value];
}

function iterationsOf(text: string | undefined, mechanism: ScramMechanism): number {
  const { min, max } = SCRAM_ITERATIONS;
  if (text === undefined) return min;
  const iterations = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (iterations >= min && iterations <= max) return iterations;
  const bound = iterations < min ? `>= ${min}` : `a number <= ${max}`;
  const using = mechanism.replaceAll("-", "_");
  throw refused(`The 'iterations' value must be ${bound} for add-scram using ${using}`);
}

function saltedOf(
  given: ReadonlyMap<string, string>,
  mechanism: ScramMechanism,
  salting: ScramSalting,
): Uint8Array {
  const password = given.get("password");
  const salted = given.get("saltedpassword");
  if ((password === undefined) === (salted === undefined)) {
    throw refused("You must supply one of 'password' or 'saltedpassword' to add-scram");
  }
  if (password !== undefined) return saltedPassword(mechanism, password, salting);
  if (!given.has("salt")) {
    throw refused("You must supply 'salt' with 'saltedpassword' to add-scram");
  }
  return fromBase64("saltedpassword", salted as string);
}

function fromBase64(key: string, text: string): Uint8Array {
  try {
    return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
  } catch (error) {
    throw refused(`The '${key}' of add-scram is not base64`, error);
  }
}

function refused(message: string, cause?: unknown): Fault {
  return new Fault("configuration", message, { cause });
}
