// Unsigned tokens (RFC 7515, appendix A.5), which can claim any identity. They
// are for tests of OAUTHBEARER, with brokers that take them.

import type { Clock } from "@odradek/base";

export interface UnsecuredClaims {
  /** All but `iat` and `exp`. The subject is `sub`. */
  readonly claims: Readonly<Record<string, unknown>>;
  /** Time until the token expires. */
  readonly lifetimeSeconds: number;
}

export function unsecuredToken(
  { claims, lifetimeSeconds }: UnsecuredClaims,
  clock: Pick<Clock, "now">,
): string {
  const iat = clock.now() / 1000;
  const payload = { ...claims, iat, exp: iat + lifetimeSeconds };
  return `${encode({ alg: "none" })}.${encode(payload)}.`;
}

function encode(part: object): string {
  return Buffer.from(JSON.stringify(part)).toString("base64url");
}
