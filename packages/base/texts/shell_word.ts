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
 * A positional name of an `odradek` command. A name that the command would read as a flag follows
 * `flag` instead.
 */
export function shellName(flag: string, name: string): string {
  return /^[^-]/.test(name) ? shellWord(name) : `${flag} ${shellWord(name)}`;
}

function octalBytes(character: string): string {
  const bytes = new TextEncoder().encode(character);
  return Array.from(bytes, (byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");
}
