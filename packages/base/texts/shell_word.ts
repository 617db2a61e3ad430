// Quotes text for a command line that a user may paste into a POSIX shell.

import { CONTROL_CHARACTER } from "./one_line.ts";

/** The result has no control characters, so a terminal shows it unchanged. */
export function shellWord(word: string): string {
  // zsh expands a word that starts with "=".
  if (/^(?!=)[\w@%+=:,./-]+$/.test(word)) return word;
  if (word.search(CONTROL_CHARACTER) < 0) return `'${word.replaceAll("'", String.raw`'\''`)}'`;
  return `$'${word.replaceAll(/['\\]/g, "\\$&").replace(CONTROL_CHARACTER, octalBytes)}'`;
}

/**
 * A positional name of an `odradek` command. If the command would read it as a flag, `flag` gets
 * `value` instead.
 */
export function nameWords(flag: string, name: string, value = name): string[] {
  return /^[^-]/.test(name) ? [name] : [`${flag}=${value}`];
}

/** As `nameWords`, but quoted. */
export function shellName(flag: string, name: string): string {
  return nameWords(flag, name).map(shellWord).join(" ");
}

function octalBytes(character: string): string {
  const bytes = new TextEncoder().encode(character);
  return Array.from(bytes, (byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");
}
