// Logs a command in with a password that is typed, if the client properties name a user alone.

import { JaasSyntax, parseJaasEntry } from "@odradek/metadata/configs/security/jaas";
import type { Terminal } from "../terminal.ts";

const KEY = "sasl.jaas.config";

/** The properties with the password. They stay as they are if there is no terminal. */
export async function withTypedPassword(
  properties: ReadonlyMap<string, string>,
  terminal: Pick<Terminal, "isInputTyped" | "ask">,
): Promise<ReadonlyMap<string, string>> {
  const text = properties.get(KEY);
  const user = text === undefined ? undefined : userWithoutPassword(text);
  if (text === undefined || user === undefined || !terminal.isInputTyped) return properties;
  const typed = (await terminal.ask(`Password of ${user}: `, { isHidden: true })) ?? "";
  const complete = text.replace(/;\s*$/, () => ` password=${jaasString(typed)};`);
  return new Map([...properties, [KEY, complete]]);
}

export function jaasString(text: string): string {
  return `"${text.replaceAll(/["\\]/g, "\\$&")}"`;
}

function userWithoutPassword(text: string): string | undefined {
  try {
    const { options } = parseJaasEntry(text);
    return options.has("password") ? undefined : options.get("username");
  } catch (error) {
    // The entry's parser says what is wrong with it.
    if (error instanceof JaasSyntax) return undefined;
    throw error;
  }
}
