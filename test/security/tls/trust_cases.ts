// A truststore whose CAs share a subject or have expired, and the peers to accept or reject.

import { type Algorithm, EXTENSIONS, TestCertificate } from "./pki.ts";

type TrustCase = readonly [title: string, peer: TestCertificate, isTrusted: boolean];

/** Java accepts these, but they are below OpenSSL's security level. */
const WEAK = ["RSA 1024", "PKCS#1 with SHA-1", "PSS with SHA-1"] as const;

const using = (name: string, ca: TestCertificate | undefined, other: Algorithm) =>
  new TestCertificate(name, ca, { algorithm: other });

function casesOf(ca: TestCertificate, i: number, algorithm: Algorithm): TrustCase[] {
  const issue = (name: string, issuer?: TestCertificate, days = 90) =>
    new TestCertificate(name, issuer, { days, algorithm });
  const having = (name: string, issuer: TestCertificate, ...extensions: Buffer[]) =>
    new TestCertificate(name, issuer, { extensions, algorithm });
  const last = having("Last CA", ca, EXTENSIONS.lastCa);
  const limited = having("Limited CA", ca, EXTENSIONS.ca, EXTENSIONS.onlyOtherDomain);
  const ofCa = [
    ["a leaf", issue("a", ca), true],
    ["a leaf of an intermediate", issue("a", last), true],
    ["a leaf with another key type", using("a", ca, algorithm === "EC" ? "Ed25519" : "EC"), true],
    ...WEAK.map(
      (one) => [`an intermediate of ${one}`, issue("a", using("Weak CA", ca, one)), false] as const,
    ),
    ["a leaf of RSA 1024", using("a", ca, "RSA 1024"), false],
    ["an expired leaf", issue("a", ca, -1), false],
    ["an expired intermediate", issue("a", issue("Old CA", ca, -1)), false],
    ["a leaf of a leaf", issue("a", issue("b", ca)), false],
    ["too long a path", issue("a", issue("Further CA", last)), false],
    ["a violated name constraint", issue("a", limited), false],
    ["another extended key usage", having("a", ca, EXTENSIONS.codeSigning), false],
    ["another key usage", having("a", ca, EXTENSIONS.crlSigning), false],
    ["an unknown critical extension", having("a", ca, EXTENSIONS.unknownCritical), false],
  ] as const;
  return ofCa.map(([what, ...rest]) => [`${what}, CA ${i}`, ...rest] as const);
}

export function trustCases(algorithm: Algorithm) {
  const issue = (name: string, ca?: TestCertificate, days = 90) =>
    new TestCertificate(name, ca, { days, algorithm });
  const [old, renewed, stranger] = [issue("Same CA"), issue("Same CA"), issue("Same CA")];
  const [expired, plain] = [issue("Expired CA", undefined, -1), issue("Plain CA")];
  const expiredIssuing = issue("Issuing CA", issue("Unknown CA"), -1);
  const [pinned, alsoPinned] = [issue("pinned"), issue("pinned")];
  const expiredPinned = issue("old pinned", undefined, -1);
  const migrated = using(
    "Same CA",
    undefined,
    algorithm === "RSA PKCS#1" ? "RSA 3072" : "RSA PKCS#1",
  );
  const weak = using("Same CA", undefined, "RSA 1024");
  // An anchor's own signature is irrelevant.
  const legacy = using("Same CA", undefined, "PKCS#1 with SHA-1");
  const legacyPinned = [1, 2].map(() => using("legacy", undefined, "PKCS#1 with SHA-1"));
  const trusted = [
    legacy,
    weak,
    migrated,
    old,
    renewed,
    expired,
    plain,
    expiredIssuing,
    pinned,
    alsoPinned,
    expiredPinned,
    ...legacyPinned,
  ]
    .map(({ pem }) => pem)
    .join("");
  const own = issue("own", plain);

  const cases: readonly TrustCase[] = [
    ...[old, renewed, expired, expiredIssuing].flatMap((ca, i) => casesOf(ca, i, algorithm)),
    ["an untrusted CA of the same name", issue("a", stranger), false],
    ["a CA of the same name with another kind of key", issue("a", migrated), true],
    ["a CA of the same name with too small a key", issue("a", weak), false],
    ["a leaf that is signed with SHA-1", issue("a", legacy), false],
    ...legacyPinned.map((one) => ["a trusted leaf, self-signed with SHA-1", one, true] as const),
    ["a trusted leaf", pinned, true],
    ["another of the same name", alsoPinned, true],
    ["an untrusted one of that name", issue("pinned"), false],
    ["a leaf of a trusted leaf", issue("a", alsoPinned), false],
    ["an expired trusted leaf", expiredPinned, false],
  ];

  return { cases, trusted, own, old, renewed, expired, issue };
}
