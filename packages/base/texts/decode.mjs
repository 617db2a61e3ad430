// Decodes text as editors and shells save it: UTF-8 or UTF-16, with or without a byte-order mark.
// Invalid bytes are never replaced. It is JavaScript for Node 20, since the launcher uses it, too.

/**
 * @typedef {object} DetectedEncoding
 * @property {"utf-8" | "utf-16le" | "utf-16be"} encoding
 * @property {number} markBytes length of the byte-order mark; 0 if there is none
 */

/** UTF-32 comes first, because its little-endian mark begins with that of UTF-16. */
const MARKS = /** @type {const} */ ([
  ["utf-32", [0xff, 0xfe, 0x00, 0x00]],
  ["utf-32", [0x00, 0x00, 0xfe, 0xff]],
  ["utf-8", [0xef, 0xbb, 0xbf]],
  ["utf-16le", [0xff, 0xfe]],
  ["utf-16be", [0xfe, 0xff]],
]);

const LINE_FEED = 0x0a;

/**
 * Decodes a file and removes byte-order marks, also those in the middle, where two files were
 * joined. `otherwise`: the encoding of a file that has no mark and is not UTF-8. Any other invalid
 * file throws TypeError, whose message is meant to follow the file's name.
 * @param {Uint8Array} bytes
 * @param {{ readonly otherwise?: "windows-1252" }} [options]
 * @returns {string}
 */
export function decodeText(bytes, { otherwise } = {}) {
  const { encoding, markBytes } = detectEncoding(bytes);
  try {
    return withoutMarks(new TextDecoder(encoding, { fatal: true }).decode(bytes));
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    if (encoding === "utf-8" && markBytes === 0 && otherwise !== undefined) {
      return withoutMarks(new TextDecoder(otherwise).decode(bytes));
    }
    const where = encoding === "utf-8" ? `line ${firstInvalidLine(bytes)}` : "it";
    throw new TypeError(`${where} is not valid ${encoding.toUpperCase()}; save the file as UTF-8`);
  }
}

/**
 * The encoding of a text, from its first four bytes. Throws TypeError for UTF-32. `mayBeBinary`:
 * the input need not be text, so UTF-16 without a mark must start with two characters of text.
 * @param {Uint8Array} bytes
 * @param {{ readonly mayBeBinary?: boolean }} [options]
 * @returns {DetectedEncoding}
 */
export function detectEncoding(bytes, { mayBeBinary = false } = {}) {
  const [encoding, mark] = MARKS.find(([, one]) => one.every((byte, i) => bytes[i] === byte)) ?? [];
  if (encoding === "utf-32") throw new TypeError("UTF-32 is not supported; save the file as UTF-8");
  if (encoding !== undefined) return { encoding, markBytes: mark.length };
  const first = encodingOfAscii(bytes[0], bytes[1]);
  const isConfirmed =
    !mayBeBinary ||
    (first === encodingOfAscii(bytes[2], bytes[3]) && !bytes.subarray(0, 4).some(isControl));
  return { encoding: isConfirmed ? first : "utf-8", markBytes: 0 };
}

/**
 * An ASCII character has one zero byte in UTF-16, and none in UTF-8.
 * @param {number | undefined} first
 * @param {number | undefined} second
 * @returns {DetectedEncoding["encoding"]}
 */
function encodingOfAscii(first, second) {
  if (first === undefined || second === undefined) return "utf-8";
  if ((first === 0) === (second === 0)) return "utf-8";
  return first === 0 ? "utf-16be" : "utf-16le";
}

/**
 * Whether a byte is a control character other than NUL, tab and the line endings.
 * @param {number} byte
 */
function isControl(byte) {
  return byte < 0x20 && ![0x00, 0x09, LINE_FEED, 0x0d].includes(byte);
}

/** @param {Uint8Array} bytes invalid UTF-8 */
function firstInvalidLine(bytes) {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  for (let line = 1, start = 0; ; line++) {
    const end = bytes.indexOf(LINE_FEED, start);
    if (end < 0) return line;
    try {
      decoder.decode(bytes.subarray(start, end));
    } catch {
      return line;
    }
    start = end + 1;
  }
}

/** @param {string} text */
function withoutMarks(text) {
  return text.replaceAll(/(^|[\r\n])\uFEFF+/g, "$1");
}
