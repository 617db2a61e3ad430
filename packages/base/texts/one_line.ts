// Texts of strangers, as logs show them.

const CONTROL = /\p{Cc}/gu;

/** Escapes control characters to prevent log injection. */
export function onOneLine(text: string): string {
  return text.replace(CONTROL, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}
