// Record headers as editable lines of `name=value`. Every header has a line that parses back to it.

export interface HeaderDraft {
  readonly key: string;
  readonly value: string | null;
  readonly format?: "hex" | undefined;
}

export const HEADER_SYNTAX =
  'One name=value per line. Bytes are 0x00fe, and a quoted "string" can contain \\n.';

const NULL = "(null)";
const QUOTED = String.raw`"(?:[^"\\]|\\.)*"`;
const LINE = new RegExp(String.raw`^\s*(${QUOTED}\s*|[^=]+)=(.*)$`, "s");
const WHOLLY_QUOTED = new RegExp(`^${QUOTED}$`, "s");
const HEX = /^0x[\da-f]*$/i;

function quotedIfNeeded(text: string, isSpecial: boolean): string {
  const isPlain = !isSpecial && text === text.trim() && !/^"|\p{Cc}/u.test(text);
  return isPlain ? text : JSON.stringify(text);
}

export function headerLine({ key, value, format }: HeaderDraft): string {
  const name = quotedIfNeeded(key, key === "" || key.includes("="));
  if (value === null) return `${name}=${NULL}`;
  if (format === "hex") return `${name}=0x${value}`;
  return `${name}=${quotedIfNeeded(value, value === NULL || HEX.test(value))}`;
}

export function parseHeaderLine(line: string): HeaderDraft {
  const invalid = (problem: string) => new Error(`Invalid header "${line}": ${problem}`);
  const unquoted = (text: string): string => {
    try {
      return WHOLLY_QUOTED.test(text) ? JSON.parse(text) : text;
    } catch {
      throw invalid("a quoted string must be valid JSON");
    }
  };
  const [name, value = ""] = (LINE.exec(line) ?? []).slice(1).map((part) => part.trim());
  if (!name) throw invalid("expected name=value");
  const key = unquoted(name);
  if (value === NULL) return { key, value: null };
  if (!HEX.test(value)) return { key, value: unquoted(value) };
  if (value.length % 2 === 0) return { key, value: value.slice(2), format: "hex" };
  throw invalid("expected pairs of hexadecimal digits, or quotes around text");
}
