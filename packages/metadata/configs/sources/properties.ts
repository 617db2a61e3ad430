// Parses the properties file of a node or a client.

import { Fault } from "@odradek/base";
import { type Property, parseProperties as parse } from "@odradek/base/texts/properties";

/** Control and format characters except the tab, and separators except the space. */
const INVISIBLE = /[^\P{C}\t]|[^\P{Z} ]/u;

/**
 * Parses the text as `java.util.Properties` does. The result is in the order of the file and keeps
 * duplicates, of which the last takes precedence. Throws Fault "configuration" for a malformed
 * escape, and for a line that the user would wrongly take to be in effect. `file` names the file
 * in messages.
 */
export function parseProperties(text: string, file = "the properties"): Property[] {
  const properties = read(text, file);
  for (const property of properties) {
    const problem = mixedEncoding(property) ?? invisibleCharacter(property);
    if (problem === undefined) continue;
    throw new Fault("configuration", `Cannot read ${file}, line ${property.line}: ${problem}`);
  }
  return properties;
}

/**
 * UTF-8 that is appended to UTF-16 decodes as one key without a value. The message omits the key,
 * because its bytes can contain a password.
 */
function mixedEncoding({ name, text }: Property): string | undefined {
  if (text !== "" || !/\P{ASCII}/u.test(name)) return undefined;
  return (
    "a key has non-ASCII characters and no value, as when UTF-8 is appended to a UTF-16 file; " +
    "save the file as UTF-8, and retype or remove the line"
  );
}

function invisibleCharacter({ name }: Property): string | undefined {
  const [character] = INVISIBLE.exec(name) ?? [];
  if (character === undefined) return undefined;
  const code = character.codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0");
  const shown = name.replaceAll(new RegExp(INVISIBLE, "gu"), "");
  return `the name ${shown} contains an invisible character (U+${code}); retype it`;
}

function read(text: string, file: string): Property[] {
  try {
    return parse(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new Fault("configuration", `Cannot read ${file}, ${error.message}`);
  }
}
