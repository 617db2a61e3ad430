// What a key store or a trust store holds, whichever format its file has.

/** All strings are PEM, with one certificate after the other. */
export interface Store {
  /** The private key, no longer encrypted. Undefined: there is none. */
  readonly key: string | undefined;
  /** The key's own certificate and those that lead to its root. Empty without a key. */
  readonly chain: string;
  /** How many other private keys the file has; absent if it has none. */
  readonly unusedKeys?: number;
  /** The certificates that the file declares trusted. */
  readonly trusted: string;
}

/** A parsed file whose private keys are still encrypted. A truststore never needs them. */
export interface StoreEntries {
  /** As in `Store`. */
  readonly trusted: string;
  /** `password` is that of the key. Undefined: there is no key. Throws UnusableStore. */
  openKey(password: string | undefined): KeyEntry | undefined;
}

/** As in `Store`. */
export interface KeyEntry {
  readonly key: string;
  readonly chain: string;
  readonly unusedKeys?: number;
}

/** Real keystores have one or two keys, and each attempt costs a key derivation. */
const KEYS_TRIED_MAX = 16;

/** The first key that the password decrypts and that has a certificate, else the best failure. */
export function firstUsableKey<T>(
  keys: readonly T[],
  open: (key: T) => KeyEntry,
): KeyEntry | undefined {
  let withoutChain: KeyEntry | undefined;
  let failure: UnusableStore | undefined;
  for (const key of keys.slice(0, KEYS_TRIED_MAX)) {
    try {
      const entry = open(key);
      if (entry.chain !== "") {
        return keys.length === 1 ? entry : { ...entry, unusedKeys: keys.length - 1 };
      }
      withoutChain ??= entry;
    } catch (error) {
      if (!(error instanceof UnusableStore) || error.suspect !== "key password") throw error;
      failure ??= error;
    }
  }
  if (failure !== undefined) throw failure;
  return withoutChain;
}

/** What the user has to change: the file, its password, or that of the key in it. */
export type StoreSuspect = "file" | "password" | "key password";

/**
 * Thrown for a store that cannot be used. The message says why and, after a semicolon, the remedy.
 */
export class UnusableStore extends Error {
  readonly suspect: StoreSuspect;

  constructor(suspect: StoreSuspect, message: string, options?: ErrorOptions) {
    super(message, options);
    this.suspect = suspect;
  }
}

export class UnsupportedAlgorithm extends UnusableStore {
  /** `name`: an object identifier, or the cipher in a PEM header. */
  constructor(name: string) {
    const remedy = "export it again with AES, using keytool -importkeystore or openssl";
    super("file", `it is protected with the unsupported algorithm ${name}; ${remedy}`);
  }
}

/** The error for a failed integrity check, which cannot distinguish the two causes. */
export function wrongStorePassword(): UnusableStore {
  return new UnusableStore("password", "it does not open the store, or the file is damaged");
}

const LINE = /.{1,64}/g;

/** An element of DER as PEM. `label`: such as CERTIFICATE. */
export function pemOf(label: string, der: Uint8Array): string {
  return pemBlock(label, Buffer.from(der).toString("base64"));
}

export function pemBlock(label: string, base64: string): string {
  const lines = base64.match(LINE) ?? [];
  return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ""].join("\n");
}
