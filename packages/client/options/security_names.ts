// Recognizes unknown options that request TLS or authentication, as other clients name them.

import { normalized } from "./similar_name.ts";

/** The protection that a cluster's connections have. */
export interface Security {
  readonly tls: boolean;
  readonly sasl: boolean;
}

export interface UnknownOption {
  readonly name: string;
  readonly value: unknown;
  /** The option that it probably means. */
  readonly equivalent: string | undefined;
  /** Whether it was passed to `connect`. Elsewhere, names such as `user` have other meanings. */
  readonly isOfConnect: boolean;
}

const TLS = /^(use|enable)?(ssl|tls)|^(secure|ca|cert|pfx)$|^(trust|key)store/;
const SASL = /^(use|enable)?(sasl|oauth)|^(auth(entication)?|credentials|mechanism|token)$/;
const USER = /^(user(name)?|password)$/;

/**
 * The option of `connect` that would provide what this one requests; undefined if none is missing.
 */
export function missingSecurity(option: UnknownOption, has: Security): keyof Security | undefined {
  return requestedBy(option).find((kind) => !has[kind]);
}

function requestedBy(option: UnknownOption): (keyof Security)[] {
  const { value, equivalent, isOfConnect } = option;
  if (!value) return [];
  const name = normalized(option.name);
  if (name === "securityprotocol") {
    const protocol = typeof value === "string" ? value.toLowerCase() : "";
    return (["tls", "sasl"] as const).filter((kind) =>
      protocol.includes(kind === "tls" ? "ssl" : kind),
    );
  }
  if (!isOfConnect && !["ssl", "tls", "sasl"].includes(name)) return [];
  if (SASL.test(name) || USER.test(name)) return ["sasl"];
  if (TLS.test(name)) return ["tls"];
  return equivalent === "tls" || equivalent === "sasl" ? [equivalent] : [];
}
