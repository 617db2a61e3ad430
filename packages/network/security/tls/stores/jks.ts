// JKS, the default format of keytool before Java 9, and JCEKS, which encrypts keys differently and
// can hold secret keys. Numbers are big-endian.

import { createHash, timingSafeEqual, X509Certificate } from "node:crypto";
import { IterationBudget } from "./encryption/iteration_budget.ts";
import { JavaInput } from "./java_input.ts";
import { readEncryptedKey } from "./private_key.ts";
import {
  firstUsableKey,
  pemOf,
  type StoreEntries,
  UnusableStore,
  wrongStorePassword,
} from "./store.ts";

const HASH_BYTES = 20;
const TIMESTAMP_BYTES = 8;
const ENTRY = { privateKey: 1, trustedCertificate: 2, secretKey: 3 } as const;
/** A constant of the format. */
const SALT = "Mighty Aphrodite";

interface Entry {
  /** Encrypted. Undefined: the entry has no private key. */
  readonly key?: Uint8Array;
  /** PEM. */
  readonly certificates: readonly string[];
}

/** Without a password the integrity check is skipped, as in Java. */
export function readJks(bytes: Uint8Array, password: string | undefined): StoreEntries {
  const input = new JavaInput(bytes);
  const entries = readEntries(input);
  if (password !== undefined) {
    const secret = Buffer.from(password, "utf16le").swap16();
    const hash = createHash("sha1").update(secret).update(SALT).update(input.consumed).digest();
    if (!timingSafeEqual(hash, input.take(HASH_BYTES))) throw wrongStorePassword();
  }
  const keys = entries.flatMap(({ key, certificates }) => (key ? [{ key, certificates }] : []));
  const budget = new IterationBudget();
  return {
    trusted: entries.map(({ certificates: [first = ""] }) => first).join(""),
    openKey: (keyPassword) =>
      firstUsableKey(keys, ({ key, certificates }) => {
        if (keyPassword === undefined) {
          throw new UnusableStore("password", "the keystore has a private key; set its password");
        }
        return { key: readEncryptedKey(key, keyPassword, budget), chain: certificates.join("") };
      }),
  };
}

function readEntries(input: JavaInput): Entry[] {
  // The magic number.
  input.int();
  const version = input.int();
  if (version !== 1 && version !== 2) throw new RangeError(`unknown version ${version}`);
  const certificate = (): string => {
    // The type, which is always X.509.
    if (version === 2) input.skipString();
    return pemOf("CERTIFICATE", new X509Certificate(input.take(input.int())).raw);
  };
  return input.list((): Entry => {
    const type = input.int();
    // The alias.
    input.skipString();
    input.take(TIMESTAMP_BYTES);
    switch (type) {
      case ENTRY.privateKey:
        return { key: input.take(input.int()), certificates: input.list(certificate) };
      case ENTRY.trustedCertificate:
        return { certificates: [certificate()] };
      case ENTRY.secretKey:
        input.skipSealedObject();
        return { certificates: [] };
      default:
        throw new RangeError(`unknown entry type ${type}`);
    }
  });
}
