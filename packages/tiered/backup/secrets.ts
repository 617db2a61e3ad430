// Encrypts the secrets of a point with AES-256-GCM. HKDF-SHA-256 derives the key and the nonce from
// `odradek.backup.secret` and a random salt. The tag also covers the point's other metadata, so a
// restore with the secret detects changed ACLs.
//
//   salt (32 bytes) | tag (16 bytes) | ciphertext

import { createCipheriv, createDecipheriv, hkdfSync } from "node:crypto";
import { Fault, type Random } from "@odradek/base";
import type { BackupPoint } from "@odradek/protocol/schemas/backup";

const CIPHER = "aes-256-gcm";
const CONTEXT = "odradek backup secrets 1";
const SALT_BYTES = 32;
const TAG_BYTES = 16;
const KEY_BYTES = 32;
const NONCE_BYTES = 12;

export function sealSecrets(
  { metadata, secrets }: { readonly metadata: Uint8Array; readonly secrets: Uint8Array },
  secret: string,
  random: Random,
): Uint8Array {
  const salt = random.bytes(SALT_BYTES);
  const cipher = createCipheriv(CIPHER, ...keyAndNonce(secret, salt)).setAAD(metadata);
  const ciphertext = [cipher.update(secrets), cipher.final()];
  return Buffer.concat([salt, cipher.getAuthTag(), ...ciphertext]);
}

/** Throws Fault "configuration" if the secret is wrong or the metadata was changed. */
export function unsealSecrets(
  { metadata, sealedSecrets: sealed }: Pick<BackupPoint, "metadata" | "sealedSecrets">,
  secret: string,
): Uint8Array {
  const [key, nonce] = keyAndNonce(secret, sealed.subarray(0, SALT_BYTES));
  const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES });
  const tagEnd = SALT_BYTES + TAG_BYTES;
  try {
    decipher.setAAD(metadata).setAuthTag(sealed.subarray(SALT_BYTES, tagEnd));
    return Buffer.concat([decipher.update(sealed.subarray(tagEnd)), decipher.final()]);
  } catch (cause) {
    const why = "it was taken with another odradek.backup.secret, or its metadata was changed";
    const remedy = "Put its secret into the --config file, or restore --without-secrets";
    const message = `Cannot decrypt the secrets of the backup: ${why}. ${remedy}`;
    throw new Fault("configuration", message, { cause });
  }
}

function keyAndNonce(secret: string, salt: Uint8Array): [Uint8Array, Uint8Array] {
  const bytes = new Uint8Array(hkdfSync("sha256", secret, salt, CONTEXT, KEY_BYTES + NONCE_BYTES));
  return [bytes.subarray(0, KEY_BYTES), bytes.subarray(KEY_BYTES)];
}
