// Signs the JWT assertions (RFC 7523) that a token endpoint accepts instead of a client secret.
// Files are read for each assertion, so keys and templates can be replaced.

import { createPrivateKey, type KeyObject, sign } from "node:crypto";
import { type Clock, Fault, type Random, reason } from "@odradek/base";

export interface AssertionSigning {
  readonly algorithm: "RS256" | "ES256";
  readonly keyFile: string;
  readonly passphrase: string | undefined;
  /** JSON with the objects `header` and `payload`, whose claims override `claims`. */
  readonly templateFile: string | undefined;
  readonly claims: Readonly<Record<string, string>>;
  readonly lifetimeSeconds: number;
  readonly notBeforeSeconds: number;
  readonly hasId: boolean;
}

interface AssertionPorts {
  readonly clock: Pick<Clock, "now">;
  readonly random: Random;
  /** `what` names the content in errors. */
  readonly read: (path: string, what: string) => Promise<string>;
}

/** Throws Fault "configuration". */
export async function signAssertion(
  settings: AssertionSigning,
  { clock, random, read }: AssertionPorts,
): Promise<string> {
  const { algorithm, keyFile, templateFile: path } = settings;
  const key = parseKey(await read(keyFile, "private key"), settings);
  const template = path === undefined ? {} : parseTemplate(await read(path, "template"), path);
  const iat = Math.floor(clock.now() / 1000);
  const header = { ...template.header, alg: algorithm, typ: "JWT" };
  const payload = {
    ...settings.claims,
    ...template.payload,
    iat,
    exp: iat + settings.lifetimeSeconds,
    nbf: iat - settings.notBeforeSeconds,
    ...(settings.hasId && { jti: Buffer.from(random.bytes(16)).toString("hex") }),
  };
  const content = [header, payload]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const signature = sign("sha256", Buffer.from(content), { key, dsaEncoding: "ieee-p1363" });
  return `${content}.${signature.toString("base64url")}`;
}

function parseKey(text: string, { algorithm, keyFile, passphrase }: AssertionSigning): KeyObject {
  const what = `Cannot sign an assertion with the key in "${keyFile}"`;
  // Kafka also accepts PKCS #8 in base64 without the PEM delimiters.
  const source = text.includes("-----BEGIN")
    ? { key: text }
    : ({ key: Buffer.from(text, "base64"), format: "der", type: "pkcs8" } as const);
  let key: KeyObject;
  try {
    key = createPrivateKey({ ...source, passphrase: passphrase ?? "" });
  } catch (error) {
    const why = `it is not a PEM private key, or the passphrase is wrong (${reason(error)})`;
    throw new Fault("configuration", `${what}: ${why}`);
  }
  const kind = key.asymmetricKeyDetails?.namedCurve ?? key.asymmetricKeyType;
  if (kind === (algorithm === "RS256" ? "rsa" : "prime256v1")) return key;
  const remedy = "set sasl.oauthbearer.assertion.algorithm to RS256 for RSA, or ES256 for P-256";
  throw new Fault("configuration", `${what}: ${algorithm} cannot use ${kind}; ${remedy}`);
}

function parseTemplate(text: string, path: string): { header?: object; payload?: object } {
  try {
    const template = JSON.parse(text);
    const parts: unknown[] = [template, template.header ?? {}, template.payload ?? {}];
    if (parts.every((part) => typeof part === "object" && !Array.isArray(part))) return template;
  } catch {
    // The parser's message would quote the file, which may be a key by mistake.
  }
  const expected = 'expected JSON like {"header": {…}, "payload": {…}}';
  throw new Fault("configuration", `Invalid assertion template "${path}": ${expected}`);
}
