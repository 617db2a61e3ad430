// Passwords that users get. A password among the arguments is seen by everybody who lists the
// processes of the machine, so it may also be in a file, or be typed.

import { placeholderProblem } from "@odradek/metadata/configs/credentials/placeholder";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";
import { readText } from "./text_file.ts";

export interface PasswordSources {
  readonly password?: string | undefined;
  /** Its first line is the password. */
  readonly file?: string | undefined;
  /** Whose password it is, for the question. */
  readonly of: string;
  /**
   * `verbatim=true`: accepts what looks like a placeholder, and whitespace around a file's line.
   */
  readonly isVerbatim?: boolean;
}

/**
 * The password; undefined if there is none, and no terminal to prompt on. Throws Failure for an
 * empty one or a placeholder, and Fault "configuration" for a file that cannot be read.
 */
export async function readPassword(
  sources: PasswordSources,
  terminal: Pick<Terminal, "isInputTyped" | "ask">,
): Promise<string | undefined> {
  const { password, file, of } = sources;
  if (password !== undefined && file !== undefined) {
    throw new Failure(`Specify either password=… or password-file=… for ${of}, not both`);
  }
  if (file !== undefined) return checked(await firstLine(file, sources), sources);
  if (password !== undefined) return checked(password, sources);
  if (!terminal.isInputTyped) return undefined;
  const typed = await terminal.ask(`Password of ${of}: `, { isHidden: true });
  if (typed === undefined || typed === "") throw new Failure(`${of} needs a password`);
  const again = await terminal.ask("Repeat the password: ", { isHidden: true });
  if (typed !== again) throw new Failure("The passwords do not match: nothing was changed");
  return typed;
}

const VERBATIM = "verbatim=true";

async function firstLine(file: string, { of, isVerbatim }: PasswordSources): Promise<string> {
  const [line = ""] = (await readText(file)).split(/[\r\n]/, 1);
  if (line === "") throw new Failure(`The first line of "${file}" must be the password of ${of}`);
  if (isVerbatim || line === line.trim()) return line;
  throw new Failure(
    `The password of ${of} in "${file}" begins or ends with whitespace; ` +
      `remove it, or set ${VERBATIM} if it is part of the password`,
  );
}

function checked(password: string, { of, isVerbatim }: PasswordSources): string {
  const problem = isVerbatim ? undefined : placeholderProblem(password, VERBATIM);
  if (problem !== undefined) throw new Failure(`The password of ${of} ${problem}`);
  return password;
}
