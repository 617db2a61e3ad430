// Decodes text: as UTF-16 if it begins with that byte-order mark, and otherwise as UTF-8.

export type Encoding = "utf-8" | "utf-16le" | "utf-16be";

export function encodingOf([first, second]: Uint8Array): Encoding {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  return first === 0xfe && second === 0xff ? "utf-16be" : "utf-8";
}

/** Throws TypeError for anything but text. Its message is meant to follow the file's name. */
export function decodeText(bytes: Uint8Array): string {
  return withoutMarks(strictDecoder(encodingOf(bytes))(bytes));
}

/** Replaces invalid bytes. For searching the ASCII parts of a file, such as its PEM blocks. */
export function decodeLossily(bytes: Uint8Array): string {
  return withoutMarks(new TextDecoder(encodingOf(bytes)).decode(bytes));
}

/** Decodes consecutive chunks, keeps byte-order marks, and throws as `decodeText` does. */
export function strictDecoder(encoding: Encoding): (bytes: Uint8Array, isLast?: boolean) => string {
  const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
  const invalid = (problem: string) => new TypeError(`it ${problem}; save it as UTF-8`);
  return (bytes, isLast = true) => {
    let text: string;
    try {
      text = decoder.decode(bytes, { stream: !isLast });
    } catch (error) {
      throw error instanceof TypeError ? invalid(`is not valid ${encoding.toUpperCase()}`) : error;
    }
    // UTF-32, and UTF-16 without a mark, can decode without an error, into keys that match nothing.
    if (text.includes("\0")) throw invalid("contains NUL characters");
    return text;
  };
}

/** Also removes the marks at the start of a line, where files were concatenated. */
function withoutMarks(text: string): string {
  return text.replaceAll(/(^|[\r\n])\uFEFF+/g, "$1");
}
