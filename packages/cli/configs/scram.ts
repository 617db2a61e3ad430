// `SCRAM-SHA-256=[iterations=8192,password=secret]`: what of a password goes to the brokers.

import { systemRandom } from "@odradek/base";
import type { ScramCredential, ScramMechanism } from "@odradek/client";
import {
  isScramMechanism,
  randomSalt,
  saltedPassword,
  SCRAM_ITERATIONS,
} from "@odradek/network/security/sasl/scram";
import { Failure } from "../failure.ts";
import { readPassword } from "../flags/password.ts";
import type { Terminal } from "../terminal.ts";
import { withoutBrackets } from "./changes.ts";

export function isMechanism(name: string): name is ScramMechanism {
  return isScramMechanism(name);
}

/** What stands between the brackets. */
interface ScramSettings {
  readonly isVerbatim: boolean;
  readonly iterations: number;
  readonly password: string | undefined;
  readonly file: string | undefined;
}

/** Throws Failure if the text is not what the flag takes, or if there is no password. */
export async function scramCredential(
  name: string,
  text: string,
  { user, terminal }: { readonly user: string; readonly terminal: Terminal },
): Promise<ScramCredential & { readonly password: string }> {
  if (!isMechanism(name)) throw new Failure(`${name} is not a SCRAM mechanism`);
  const { iterations, ...sources } = readSettings(name, withoutBrackets(text));
  const password = await readPassword({ ...sources, of: user }, terminal);
  if (password === undefined || password === "") {
    const forms = `${name}=[password-file=…] or ${name}=[password=…]`;
    throw new Failure(`${name} needs a password: ${forms}`);
  }
  const salting = { salt: randomSalt(systemRandom), iterations };
  return {
    mechanism: name,
    password,
    ...salting,
    saltedPassword: saltedPassword(name, password, salting),
  };
}

/** A password may have commas, as in Kafka's tool. Iterations may stand before or behind it. */
function readSettings(name: ScramMechanism, text: string): ScramSettings {
  const [, first, password, last = ""] =
    /^(?:(.*?),)?\s*password=(.*?)((?:,\s*(?:iterations=\d+|verbatim=true))*)$/s.exec(text) ?? [];
  const before = password === undefined ? text : (first ?? "") + last;
  const given = new Map<string, string>();
  for (const part of before.split(",").map((one) => one.trim()).filter((one) => one !== "")) {
    const [key = "", ...value] = part.split("=");
    if (!["iterations", "password-file", "verbatim"].includes(key)) {
      const known = "iterations, verbatim, password-file and password";
      throw new Failure(`${name} accepts ${known}, not "${key}"`);
    }
    given.set(key, value.join("="));
  }
  const count = given.get("iterations") ?? `${SCRAM_ITERATIONS.min}`;
  const iterations = /^\d+$/.test(count) ? Number(count) : Number.NaN;
  if (iterations < SCRAM_ITERATIONS.min) {
    const least = `less than the minimum ${SCRAM_ITERATIONS.min}`;
    throw new Failure(`Iterations ${iterations} is ${least} required for ${name}`);
  }
  if (!(iterations <= SCRAM_ITERATIONS.max)) {
    const range = `from ${SCRAM_ITERATIONS.min} to ${SCRAM_ITERATIONS.max}`;
    throw new Failure(`Iterations of ${name} must be a number ${range}`);
  }
  const isVerbatim = given.get("verbatim") === "true";
  return { iterations, password, file: given.get("password-file"), isVerbatim };
}
