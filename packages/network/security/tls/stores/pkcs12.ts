// PKCS12 (RFC 7292), the format of keytool and of `openssl pkcs12`. Node reads such files only if
// they have a key and modern ciphers, and most truststores have no key.

import { createPrivateKey, X509Certificate } from "node:crypto";
import { DER, type DerElement, derChildren, derElements, derObjectId, expected } from "../der.ts";
import { readBerSequence } from "./ber.ts";
import { type Decryption, decrypt } from "./encryption/decrypt.ts";
import { IterationBudget } from "./encryption/iteration_budget.ts";
import { isMacOf } from "./encryption/mac.ts";
import { readEncryptedKey, readPlainKey } from "./private_key.ts";
import {
  firstUsableKey,
  pemOf,
  type StoreEntries,
  UnusableStore,
  wrongStorePassword,
} from "./store.ts";

const DATA = "1.2.840.113549.1.7.1";
const ENCRYPTED_DATA = "1.2.840.113549.1.7.6";
const KEY_BAG = "1.2.840.113549.1.12.10.1.1";
const ENCRYPTED_KEY_BAG = "1.2.840.113549.1.12.10.1.2";
const CERTIFICATE_BAG = "1.2.840.113549.1.12.10.1.3";
const ALIAS = "1.2.840.113549.1.9.20";
const KEY_ID = "1.2.840.113549.1.9.21";
/** The attribute with which Java marks trusted certificates. */
const TRUSTED = "2.16.840.1.113894.746875.1.1";
/** TLS peers reject far shorter chains. */
const CHAIN_LENGTH_MAX = 100;

interface Bag {
  readonly type: string;
  readonly value: DerElement | undefined;
  /** The encoded values, in hex, by object identifier. */
  readonly attributes: ReadonlyMap<string, string>;
}

interface CertificateBag extends Bag {
  readonly certificate: X509Certificate;
}

/** Without a password the MAC and encrypted certificates are skipped, as in Java. */
export function readPkcs12(file: DerElement, password: string | undefined): StoreEntries {
  const budget = new IterationBudget();
  const bags = readBags(file, password, budget);
  const keys = bags.filter(({ type }) => type === KEY_BAG || type === ENCRYPTED_KEY_BAG);
  const certificates = bags.filter(({ type }) => type === CERTIFICATE_BAG).map(withCertificate);
  return {
    trusted: pem(trustedAmong(certificates, keys)),
    openKey: (keyPassword) =>
      firstUsableKey(keys, (bag) => {
        const { whole } = expected(bag.value, DER.sequence);
        const key =
          bag.type === KEY_BAG ? readPlainKey(whole) : readEncryptedKey(whole, keyPassword, budget);
        // A renewed certificate can have the same key as the old one: the attributes decide.
        const linked = linkedTo(bag, certificates);
        return { key, chain: pem(chainOf(key, linked ? [linked, ...certificates] : certificates)) };
      }),
  };
}

function readBags(file: DerElement, password: string | undefined, budget: IterationBudget): Bag[] {
  const [, safe, mac] = derChildren(file, DER.sequence);
  const { content } = expected(contentOf(safe).content, DER.octetString);
  const decryption = { password: password ?? "", budget };
  if (mac !== undefined && password !== undefined && !isMacOf(mac, content, decryption)) {
    throw wrongStorePassword();
  }
  const parts = derChildren(readBerSequence(content), DER.sequence).map((part) =>
    readPart(part, decryption),
  );
  const bags = parts.flatMap((part) => part ?? []);
  if (!parts.includes(undefined)) return bags;
  if (password !== undefined) throw wrongStorePassword();
  if (bags.some(({ type }) => type === CERTIFICATE_BAG)) return bags;
  throw new UnusableStore("password", "the store requires a password; set it");
}

/** Unwraps a ContentInfo. */
function contentOf(info: DerElement | undefined) {
  const [id, wrapped] = derChildren(info, DER.sequence);
  const type = derObjectId(id);
  if (type === DATA || type === ENCRYPTED_DATA) {
    return {
      isEncrypted: type === ENCRYPTED_DATA,
      content: derChildren(wrapped, DER.explicit0)[0],
    };
  }
  const why = "it is protected with a public key, which Java does not support either";
  throw new UnusableStore("file", `${why}; export it again with a password`);
}

/** Undefined: the password does not decrypt this part. */
function readPart(info: DerElement, decryption: Decryption): Bag[] | undefined {
  const { isEncrypted, content } = contentOf(info);
  if (!isEncrypted) return parseBags(expected(content, DER.octetString).content);
  const [, encryptedInfo] = derChildren(content, DER.sequence);
  const [, algorithm, encrypted] = derChildren(encryptedInfo, DER.sequence);
  // BER may split the implicitly tagged octet string into chunks.
  const chunks =
    encrypted?.tag === DER.explicit0
      ? derElements(encrypted.content)
      : [expected(encrypted, DER.implicit0)];
  const bytes = Buffer.concat(chunks.map((chunk) => chunk.content));
  return decrypt({ algorithm, bytes }, decryption, parseBags);
}

function parseBags(bytes: Uint8Array): Bag[] {
  return derChildren(readBerSequence(bytes), DER.sequence).map((bag) => {
    const [type, value, set] = derChildren(bag, DER.sequence);
    const attributes = (set === undefined ? [] : derChildren(set, DER.set)).map((attribute) => {
      const [id, values] = derChildren(attribute, DER.sequence);
      return [derObjectId(id), Buffer.from(values?.content ?? []).toString("hex")] as const;
    });
    return {
      type: derObjectId(type),
      value: derChildren(value, DER.explicit0)[0],
      attributes: new Map(attributes),
    };
  });
}

function withCertificate(bag: Bag): CertificateBag {
  const [, wrapped] = derChildren(bag.value, DER.sequence);
  const { content } = expected(derChildren(wrapped, DER.explicit0)[0], DER.octetString);
  return { ...bag, certificate: new X509Certificate(content) };
}

/** Java trusts the marked certificates and that of each key, but not the issuers in its chain. */
function trustedAmong(
  certificates: readonly CertificateBag[],
  keys: readonly Bag[],
): X509Certificate[] {
  const marked = certificates.filter(({ attributes }) => attributes.has(TRUSTED));
  // OpenSSL marks none: a file without a key can only be meant as a truststore.
  const isUnmarked = keys.length === 0 && marked.length === 0;
  const own = keys.flatMap((key) => {
    const isImplicit = keys.length === 1 && !key.attributes.has(KEY_ID);
    return linkedTo(key, certificates) ?? (isImplicit ? certificates.slice(0, 1) : []);
  });
  return (isUnmarked ? certificates : [...marked, ...own]).map(({ certificate }) => certificate);
}

/** The certificate with the key's id, else the one with its alias. */
function linkedTo(key: Bag, certificates: readonly CertificateBag[]): CertificateBag | undefined {
  const by = (id: string): CertificateBag | undefined => {
    const value = key.attributes.get(id);
    if (value === undefined) return undefined;
    return certificates.find(({ attributes }) => attributes.get(id) === value);
  };
  return by(KEY_ID) ?? by(ALIAS);
}

/** The key's certificate, then the issuer of each, as far as the store has them. */
function chainOf(key: string, bags: readonly CertificateBag[]): X509Certificate[] {
  const all = bags.map(({ certificate }) => certificate);
  const own = createPrivateKey(key);
  const chain: X509Certificate[] = [];
  let next = all.find((one) => one.checkPrivateKey(own));
  while (next !== undefined && !chain.includes(next) && chain.length < CHAIN_LENGTH_MAX) {
    chain.push(next);
    const last = next;
    next = last.checkIssued(last) ? undefined : all.find((one) => last.checkIssued(one));
  }
  return chain;
}

function pem(certificates: readonly X509Certificate[]): string {
  return certificates.map(({ raw }) => pemOf("CERTIFICATE", raw)).join("");
}
