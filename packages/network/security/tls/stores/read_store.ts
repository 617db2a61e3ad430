// Reads keystores and truststores. The first bytes decide the format, not the configured type:
// since Java 9 keytool writes PKCS12 whatever the file is called, and Java reads it as either type.

import { X509Certificate } from "node:crypto";
import { reason } from "@odradek/base";
import { decodeLossily } from "@odradek/base/texts/decode";
import { DER, derChildren, derElements } from "../der.ts";
import { readBerSequence } from "./ber.ts";
import { readJks } from "./jks.ts";
import { pkcs7Bundle, readPem } from "./pem.ts";
import { readPkcs12 } from "./pkcs12.ts";
import { pemOf, type Store, type StoreEntries, UnusableStore } from "./store.ts";

/** All CAs that browsers trust fit into a tenth of it. */
export const STORE_BYTES_MAX = 4 * 1024 * 1024;

const JKS = "feedfeed";
const JCEKS = "cececece";
const PKCS12_VERSION = "020103";

export interface StorePasswords {
  /** The password of the store. Undefined: none was given. */
  readonly store: string | undefined;
  /** The password of the private key. Undefined: that of the store. */
  readonly key?: string | undefined;
}

/** Reads PEM, PKCS12, JKS, JCEKS or DER certificates. Throws UnusableStore. */
export function readStore(bytes: Uint8Array, { store, key = store }: StorePasswords): Store {
  return diagnosed(() => {
    const { trusted, openKey } = readEntries(bytes, store);
    return { key: undefined, chain: "", ...openKey(key), trusted };
  });
}

/** Like `readStore`, but ignores private keys, which may have another password. */
export function readTrustStore(bytes: Uint8Array, { store }: StorePasswords): Store {
  return diagnosed(() => ({
    key: undefined,
    chain: "",
    trusted: readEntries(bytes, store).trusted,
  }));
}

function diagnosed(read: () => Store): Store {
  try {
    return read();
  } catch (cause) {
    if (cause instanceof UnusableStore) throw cause;
    const why = `it is damaged or truncated (${reason(cause)})`;
    throw new UnusableStore("file", `${why}; copy or export it again`, { cause });
  }
}

function readEntries(bytes: Uint8Array, password: string | undefined): StoreEntries {
  if (bytes.length > STORE_BYTES_MAX) {
    const why = `it has ${bytes.length} bytes, and the limit is ${STORE_BYTES_MAX}`;
    throw new UnusableStore("file", `${why}; use a keystore or a PEM file`);
  }
  const magic = hex(bytes.subarray(0, 4));
  if (magic === JKS || magic === JCEKS) return readJks(bytes, password);
  // The tag of a sequence is also the digit 0, with which a text may begin.
  if (/^30(8[0-4]|..02|..30)/.test(magic)) return readAsn1(bytes, password);
  // Comments around the blocks may be in any encoding.
  return readPem(decodeLossily(bytes));
}

function readAsn1(bytes: Uint8Array, password: string | undefined): StoreEntries {
  const file = readBerSequence(bytes);
  const [first, second, third] = derChildren(file, DER.sequence);
  if (first !== undefined && hex(first.whole) === PKCS12_VERSION) return readPkcs12(file, password);
  if (first?.tag === DER.objectId) throw pkcs7Bundle();
  if (first?.tag === DER.integer || second?.tag === DER.octetString) {
    const remedy = "convert it with openssl pkey -inform DER, and append its certificate";
    throw new UnusableStore("file", `it is a private key in DER format; ${remedy}`);
  }
  if (third?.tag !== DER.bitString) throw new RangeError("neither PKCS12 nor a certificate");
  const certificates = derElements(bytes).map(({ whole }) => new X509Certificate(whole));
  return {
    trusted: certificates.map(({ raw }) => pemOf("CERTIFICATE", raw)).join(""),
    openKey: () => undefined,
  };
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}
