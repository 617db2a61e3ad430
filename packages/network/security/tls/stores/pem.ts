// PEM (RFC 7468): text with a key, certificates, or both. Text outside of the blocks is ignored.
// Error messages never quote the content, which may be a key.

import { X509Certificate } from "node:crypto";
import { NotDer } from "../der.ts";
import { IterationBudget } from "./encryption/iteration_budget.ts";
import { readEncryptedKey, readPlainKey, readTraditionalKey } from "./private_key.ts";
import { pemBlock, type StoreEntries, UnusableStore } from "./store.ts";

const BOUNDARY = /-----(BEGIN|END) ([A-Z0-9 ]{1,64})-----/g;
const CERTIFICATE = /^(X509 |TRUSTED )?CERTIFICATE$/;
/** The headers of an encrypted key in OpenSSL's traditional format (RFC 1421). */
const ENCRYPTION = /^\s*Proc-Type: ?4,ENCRYPTED\s+DEK-Info: ?([\w-]{1,40}),([\dA-Fa-f]+)\s/;

const REMEDY = "use a file with certificates";

export interface PemBlock {
  readonly label: string;
  /** Undefined: the END line is missing. */
  readonly body: string | undefined;
  /** The line of BEGIN, counted from 1. */
  readonly line: number;
}

/** Throws UnusableStore if a certificate is damaged, or there is nothing to read. */
export function readPem(text: string): StoreEntries {
  const blocks = blocksOf(text);
  const keys = blocks.filter(({ label }) => label.endsWith("PRIVATE KEY"));
  const certificates = blocks
    .filter(({ label }) => CERTIFICATE.test(label))
    .map(readCertificate)
    .join("");
  if (certificates === "" && keys.length === 0) throw nothingUsable(text, blocks);
  return {
    trusted: certificates,
    openKey(password) {
      if (keys.length > 1) {
        throw new UnusableStore("file", `it has ${keys.length} private keys; keep only one`);
      }
      return keys[0] && { key: readKey(keys[0], password), chain: certificates };
    },
  };
}

export function blocksOf(text: string): PemBlock[] {
  const boundaries = [...text.matchAll(BOUNDARY)];
  const blocks: PemBlock[] = [];
  let line = 1;
  for (const [i, { 0: whole, 1: word, 2: label = "", index }] of boundaries.entries()) {
    line += text.slice(boundaries[i - 1]?.index ?? 0, index).split("\n").length - 1;
    if (word !== "BEGIN") continue;
    const next = boundaries[i + 1];
    const rest = text.slice(index + whole.length, next?.index);
    const isClosed = next?.[1] === "END" && next[2] === label;
    // Kafka skips a block that is commented out, and a BEGIN line that a comment mentions.
    const isComment = isClosed ? /^\s*#/.test(rest) : !/^(\s|\\[nr])*([\w+/-]{9}|$)/.test(rest);
    if (!isComment) blocks.push({ label, body: isClosed ? rest : undefined, line });
  }
  return blocks;
}

/** OpenSSL would silently ignore a damaged certificate in a truststore, and all that follow it. */
function readCertificate(block: PemBlock): string {
  const pem = pemBlock(block.label, base64Of(block));
  try {
    new X509Certificate(pem);
  } catch {
    throw invalid(block, "is damaged; replace or remove it");
  }
  return pem;
}

function readKey(block: PemBlock, password: string | undefined): string {
  const { label, body = "" } = block;
  if (label === "OPENSSH PRIVATE KEY") {
    throw invalid(block, "is an SSH key; give the key of the certificate in PKCS#8 format");
  }
  const [headers, cipher = "", iv] = ENCRYPTION.exec(body) ?? [];
  if (headers !== undefined) {
    const pem = pemBlock(label, base64Of({ ...block, body: body.slice(headers.length) }));
    const restored = `\nProc-Type: 4,ENCRYPTED\nDEK-Info: ${cipher},${iv}\n\n`;
    return readTraditionalKey(pem.replace("\n", restored), cipher, password);
  }
  const base64 = base64Of(block);
  if (label !== "ENCRYPTED PRIVATE KEY") return readPlainKey(pemBlock(label, base64));
  try {
    return readEncryptedKey(Buffer.from(base64, "base64"), password, new IterationBudget());
  } catch (error) {
    throw error instanceof NotDer ? invalid(block, "is damaged; export the key again") : error;
  }
}

/** In a configuration value, spaces take the place of line breaks. */
export function base64Of(block: PemBlock): string {
  if (block.body === undefined) throw invalid(block, "has no END line; complete or remove it");
  // Kafka skips header lines, such as `Comment: …`.
  const lines = block.body.split(/[\r\n]/);
  const content = lines.length > 1 ? lines.filter((line) => !line.includes(":")) : lines;
  const base64 = content.join("").replaceAll(/\s/g, "");
  if (base64 === "") throw invalid(block, "is empty; put the content between BEGIN and END");
  if (/\\[nr]/.test(base64)) {
    throw invalid(block, "has \\n in place of line breaks; use real line breaks or spaces");
  }
  if (/[^A-Za-z0-9+/=]/.test(base64)) {
    throw invalid(block, "has characters that are not Base64; replace it with the real content");
  }
  return base64;
}

function invalid({ label, line }: PemBlock, problem: string): UnusableStore {
  return new UnusableStore("file", `the ${label} block in line ${line} ${problem}`);
}

/** The Base64 of `-----BEGIN`, and of the first bytes of JKS, JCEKS and DER. */
const ENCODED = /^\s*(LS0tLS1CRUdJT|\/u3\+7Q|zs7Ozg|MI[AI])/;

function nothingUsable(text: string, [block]: readonly PemBlock[]): UnusableStore {
  if (block?.label === "PKCS7") return pkcs7Bundle();
  if (block !== undefined) return invalid(block, `is not a certificate or private key; ${REMEDY}`);
  if (text.trim() === "") return new UnusableStore("file", `it is empty; ${REMEDY}`);
  if (ENCODED.test(text)) {
    return new UnusableStore("file", "it is Base64 without a BEGIN line; decode it: base64 -d");
  }
  return unknownFormat();
}

function unknownFormat(): UnusableStore {
  const remedy = `${REMEDY}, and save PEM as UTF-8`;
  return new UnusableStore("file", `it is not in PEM, PKCS12, JKS or JCEKS format; ${remedy}`);
}

export function pkcs7Bundle(): UnusableStore {
  const remedy = "convert it to PEM certificates with openssl pkcs7 -print_certs";
  return new UnusableStore("file", `it is a PKCS#7 bundle; ${remedy}`);
}
