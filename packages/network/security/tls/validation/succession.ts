// Which certificates may take the place of others while a node runs: those of the same subject, for
// at least the same hosts, unless the configuration allows more (KIP-226).

import { X509Certificate } from "node:crypto";
import { Fault } from "@odradek/base";
import { subjectOf } from "../distinguished_name.ts";
import type { TlsMaterial } from "../material.ts";

export interface SuccessionRules {
  /** `ssl.allow.dn.changes` */
  readonly allowsOtherName: boolean;
  /** `ssl.allow.san.changes` */
  readonly allowsFewerHosts: boolean;
  /** `odradek.ssl.strict.reload`; true if absent. */
  readonly isStrictReload?: boolean;
}

/** Throws Fault "configuration" if `next` must not follow `before`. */
export function checkSuccessor(
  before: TlsMaterial,
  next: TlsMaterial,
  { allowsOtherName, allowsFewerHosts }: SuccessionRules,
): void {
  if ((before.trusted === undefined) !== (next.trusted === undefined)) {
    refuse("a truststore cannot be added or removed while the node runs; restart it");
  }
  if (before.certificates !== undefined && next.certificates === undefined) {
    refuse("a keystore cannot be removed while the node runs; restart it");
  }
  if (before.certificates === undefined || next.certificates === undefined) return;
  const old = new X509Certificate(before.certificates);
  const other = new X509Certificate(next.certificates);
  const [name, otherName] = [old, other].map(({ raw }) => subjectOf(raw));
  if (!allowsOtherName && name?.toLowerCase() !== otherName?.toLowerCase()) {
    const remedy = "keep the name, or set ssl.allow.dn.changes";
    refuse(`the new certificate is for ${otherName}, the old one for ${name}; ${remedy}`);
  }
  const hosts = hostsOf(other);
  const gone = hostsOf(old).filter((host) => !hosts.includes(host));
  if (!allowsFewerHosts && gone.length > 0) {
    const remedy = "keep its hosts, or set ssl.allow.san.changes";
    refuse(`the new certificate no longer includes ${gone.join(", ")}; ${remedy}`);
  }
}

function hostsOf({ subjectAltName = "" }: X509Certificate): string[] {
  return subjectAltName.split(", ").filter((host) => host !== "");
}

function refuse(why: string): never {
  throw new Fault("configuration", why);
}
