// RC2 decryption in CBC mode (RFC 2268). OpenSSL 3 has it only in its legacy provider, which Node
// does not load. OpenSSL 1, cert-manager and older keytools encrypt certificates with it.

const BLOCK_BYTES = 8;
const ROTATIONS = [1, 2, 3, 5];

/** PITABLE of RFC 2268, section 2. */
const PERMUTATION_HEX =
  "d978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2" +
  "179a59f587b34f1361456d8d09817d32bd8f40eb86b77b0bf09521225c6b4e82" +
  "54d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb626" +
  "6fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed7" +
  "08e8eade8052eef784aa72ac354d6a2a961ad2715a1549744b9fd05e0418a4ec" +
  "c2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731" +
  "2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a9" +
  "0d38341bab33ffb0bb480c5fb9b1cd2ec5f3db47e5a59c770aa62068fe7fc1ad";
const PERMUTATION = Buffer.from(PERMUTATION_HEX, "hex");

/** The effective key length is that of `key`. Throws if the PKCS#7 padding is invalid. */
export function decryptRc2(encrypted: Uint8Array, key: Uint8Array, iv: Uint8Array): Uint8Array {
  if (encrypted.length % BLOCK_BYTES !== 0) throw new RangeError("incomplete RC2 block");
  const schedule = expandKey(key);
  const plain = Buffer.from(encrypted);
  for (let at = 0; at < plain.length; at += BLOCK_BYTES) decryptBlock(plain, at, schedule);
  for (let at = 0; at < plain.length; at++) {
    const previous = at < BLOCK_BYTES ? iv[at] : encrypted[at - BLOCK_BYTES];
    plain[at] = (plain[at] ?? 0) ^ (previous ?? 0);
  }
  const padding = plain.at(-1) ?? 0;
  const isPadded =
    padding >= 1 &&
    padding <= BLOCK_BYTES &&
    plain.subarray(-padding).every((byte) => byte === padding);
  if (!isPadded) throw new RangeError("invalid padding");
  return plain.subarray(0, -padding);
}

/** Returns 64 little-endian words. */
function expandKey(key: Uint8Array): Buffer {
  const bytes = Buffer.alloc(128);
  const permuted = (value: number): number => PERMUTATION.readUInt8(value & 0xff);
  const { length } = key;
  bytes.set(key);
  for (let i = length; i < 128; i++) {
    bytes[i] = permuted(bytes.readUInt8(i - 1) + bytes.readUInt8(i - length));
  }
  bytes[128 - length] = permuted(bytes.readUInt8(128 - length));
  for (let i = 127 - length; i >= 0; i--) {
    bytes[i] = permuted(bytes.readUInt8(i + 1) ^ bytes.readUInt8(i + length));
  }
  return bytes;
}

/** In place: 16 mixing rounds, with a mashing round after the fifth and the eleventh. */
function decryptBlock(bytes: Buffer, at: number, schedule: Buffer): void {
  const words = Uint16Array.from([0, 2, 4, 6], (offset) => bytes.readUInt16LE(at + offset));
  const word = (index: number): number => words[index & 3] ?? 0;
  for (let round = 15; round >= 0; round--) {
    for (let i = 3; i >= 0; i--) {
      const bits = ROTATIONS[i] ?? 0;
      const rotated = (word(i) >> bits) | (word(i) << (16 - bits));
      const mixed = (word(i - 1) & word(i - 2)) + (~word(i - 1) & word(i - 3));
      words[i] = rotated - schedule.readUInt16LE(2 * (4 * round + i)) - mixed;
    }
    if (round !== 11 && round !== 5) continue;
    for (let i = 3; i >= 0; i--) words[i] = word(i) - schedule.readUInt16LE(2 * (word(i - 1) & 63));
  }
  for (const [i, value] of words.entries()) bytes.writeUInt16LE(value, at + 2 * i);
}
