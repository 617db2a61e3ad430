// Keeps names from acting on a terminal. Any client can choose a group id or a client id, so all
// control characters in a printed line are escaped, except for the command's own colours.

import { onOneLine } from "@odradek/base/texts/one_line";

/** One line, or several. A line break inside a string is escaped. */
export type Lines = string | readonly string[];

/** Stands for ESC in painted text. It is a lone surrogate, which no decoded name can contain. */
const OWN_ESCAPE = "\udfff";
const OWN_COLOUR = /\udfff(?=\[\d+m)/gu;

/** Marks the colour codes of `paint`, so that `printable` can tell them from those in a name. */
export function marking<Look>(
  paint: (look: Look, text: string) => string,
): (look: Look, text: string) => string {
  return (look, text) => paint(look, escaped(text)).replaceAll("\x1b", OWN_ESCAPE);
}

export function withColours(text: string): string {
  return text.replace(OWN_COLOUR, "\x1b");
}

/** The text for the terminal, without a final line break. */
export function printable(lines: Lines): string {
  return typeof lines === "string" ? withColours(escaped(lines)) : lines.map(printable).join("\n");
}

/** Tabs stay, since Kafka's tools separate fields with them. */
function escaped(line: string): string {
  return line.replace(/[^\t]+/g, onOneLine);
}

/** Writes a document such as CSV or YAML: exactly to a file or pipe, and escaped to a terminal. */
export function printDocument(
  terminal: { readonly isOutputSeen: boolean; write(content: string): void },
  text: string,
): void {
  terminal.write(terminal.isOutputSeen ? printable(text.split("\n")) : text);
}
