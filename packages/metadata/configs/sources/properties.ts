// A properties file that somebody wrote, for a node or for a client.

import { Fault } from "@odradek/base";
import { type Property, parseProperties as parse } from "@odradek/base/texts/properties";

/** What cannot be seen and is no blank, or is one that no keyboard types. */
const INVISIBLE = /[^\P{C}\t]|[^\P{Z} ]/u;

/**
 * As `java.util.Properties` reads it, in the order of the file; a name that comes twice is there
 * twice, and the last one counts. Fault "configuration" for a broken escape, and for a name with an
 * invisible character: it looks like a key, and the node would go on without it. `file`: how the
 * message calls it.
 */
export function parseProperties(text: string, file = "the properties"): Property[] {
  const properties = read(text, file);
  for (const { name, line } of properties) {
    const [character] = INVISIBLE.exec(name) ?? [];
    if (character === undefined) continue;
    const code = character.codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0");
    const shown = name.replaceAll(new RegExp(INVISIBLE, "gu"), "");
    const problem = `the name ${shown} contains an invisible character (U+${code}); retype it`;
    throw new Fault("configuration", `Cannot read ${file}, line ${line}: ${problem}`);
  }
  return properties;
}

function read(text: string, file: string): Property[] {
  try {
    return parse(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new Fault("configuration", `Cannot read ${file}, ${error.message}`);
  }
}
