// Parses the text of a properties file, as java.util.Properties does:
//   # comment, ! comment
//   key = value      key: value      key value      key
//   listeners = PLAINTEXT://:9092,\        a line that ends in a backslash goes on
//               CONTROLLER://:9093         without the blanks that this one begins with
// Escapes: \t \n \r \f \uXXXX; before any other character the backslash is dropped.

export interface Property {
  readonly name: string;
  readonly text: string;
  /** The line on which it begins, from 1. */
  readonly line: number;
}

interface Line {
  readonly content: string;
  readonly line: number;
}

/** Kafka has about 400 keys, some of which can be set for each listener. */
export const PROPERTIES_MAX = 10_000;
export const NAME_LENGTH_MAX = 1024;

/**
 * The properties in the order of the file. A name can occur twice; the last one takes precedence.
 * Throws SyntaxError, with the line, for a malformed escape and beyond the limits above.
 */
export function parseProperties(text: string): Property[] {
  return logicalLines(text).map(({ content, line }) => {
    const [name, value] = split(content);
    if (name.length > NAME_LENGTH_MAX) {
      const sizes = `${name.length} characters, and the limit is ${NAME_LENGTH_MAX}`;
      throw new SyntaxError(`line ${line}: the key has ${sizes}; write key=value`);
    }
    return { name: withoutEscapes(name, line), text: withoutEscapes(value, line), line };
  });
}

/** Drops comments, blank lines and leading blanks, and joins continued lines. */
function logicalLines(text: string): Line[] {
  const lines: Line[] = [];
  let open = "";
  let begin = 0;
  let count = 0;
  const close = () => {
    // One line beyond the limit is kept for the message.
    if (count++ <= PROPERTIES_MAX) lines.push({ content: open, line: begin });
    open = "";
  };
  text.split(/\r\n|\r|\n/).forEach((natural, i) => {
    const trimmed = natural.replace(/^[ \t\f]+/, "");
    if (open === "") {
      if (/^([#!]|$)/.test(trimmed)) return;
      begin = i + 1;
    }
    const goesOn = endsInBackslash(trimmed);
    open += goesOn ? trimmed.slice(0, -1) : trimmed;
    if (!goesOn) close();
  });
  // A backslash at the very end of the file continues with nothing.
  if (open !== "") close();
  if (count <= PROPERTIES_MAX) return lines;
  const sizes = `${count} properties, and the limit is ${PROPERTIES_MAX}`;
  throw new SyntaxError(`line ${lines.at(-1)?.line}: the file has ${sizes}`);
}

/** Whether the last backslash continues the line: it must not be escaped itself. */
function endsInBackslash(line: string): boolean {
  let count = 0;
  while (line[line.length - 1 - count] === "\\") count++;
  return count % 2 === 1;
}

/** Splits a line at the first "=", ":" or blank that is not escaped. */
function split(content: string): [name: string, value: string] {
  const name = /^(?:\\.|[^\\=: \t\f])*/s.exec(content)?.[0] ?? "";
  const separator = /^[ \t\f]*[=:]?[ \t\f]*/.exec(content.slice(name.length))?.[0] ?? "";
  return [name, content.slice(name.length + separator.length)];
}

const ESCAPES: Readonly<Record<string, string>> = { t: "\t", n: "\n", r: "\r", f: "\f" };

function withoutEscapes(text: string, line: number): string {
  return text.replaceAll(/\\(u([0-9a-fA-F]{4})|.|$)/gs, (_, sequence: string, code?: string) => {
    if (code !== undefined) return String.fromCharCode(Number.parseInt(code, 16));
    if (sequence === "u") {
      throw new SyntaxError(`line ${line}: \\u must be followed by four hexadecimal digits`);
    }
    return ESCAPES[sequence] ?? sequence;
  });
}

/**
 * Escapes a value as java.util.Properties does when it stores it.
 *
 * @example
 * storedValue("ciWo7IWazngRchmPES6q5A==") // "ciWo7IWazngRchmPES6q5A\\=\\="
 */
export function storedValue(text: string): string {
  const letters = Object.entries(ESCAPES);
  return text.replaceAll(/^ |[^ -~]|[\\=:#!]/g, (character) => {
    const [letter] = letters.find(([, escaped]) => escaped === character) ?? [];
    if (letter !== undefined) return `\\${letter}`;
    if (character >= " " && character <= "~") return `\\${character}`;
    return `\\u${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}`;
  });
}
