// In a properties file, a password alone on a line or a line of a PEM key without backslashes is
// parsed as the name of an unknown key. Such a name must be treated as a secret.

import { brokerDefinition } from "../catalogue.ts";
import { isIgnored } from "../ignored.ts";

const DOTTED = /^[a-z][\w-]*(\.[\w-]+)+$/i;

/** Whether the name of a broker setting may be a part of a secret, and not a key. */
export function mayBeSecretName(name: string, text: string): boolean {
  if (brokerDefinition(name) !== undefined || isIgnored(name)) return false;
  return text.trim() === "" || !DOTTED.test(name);
}
