// Escapes untrusted text for logs and terminals.

/** Characters that control a terminal, end a line, or reorder the text around them. */
export const CONTROL_CHARACTER = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

/** Writes control characters as `\u001b`, which inside a JSON string keeps their meaning. */
export function onOneLine(text: string): string {
  return text.replace(CONTROL_CHARACTER, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}
