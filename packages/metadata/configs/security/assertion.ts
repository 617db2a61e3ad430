// The settings of JWT assertions (RFC 7523), which replace a client secret at a token endpoint.

import { Fault } from "@odradek/base";
import type { BrokerConfigName, BrokerConfigValue } from "../catalogue.ts";

export type AssertionOrigin =
  /** Another process writes the assertion. */
  | { readonly file: string }
  | {
      readonly algorithm: "RS256" | "ES256";
      readonly keyFile: string;
      readonly passphrase: string | undefined;
      readonly templateFile: string | undefined;
      readonly claims: Readonly<Record<string, string>>;
      readonly lifetimeSeconds: number;
      readonly notBeforeSeconds: number;
      readonly hasId: boolean;
    };

interface AssertionKeys {
  readonly nameOf: (name: BrokerConfigName) => string;
  readonly value: <N extends BrokerConfigName>(name: N) => BrokerConfigValue<N>;
}

/** As in Kafka, either key makes the client credentials grant use an assertion (KIP-1258). */
export function hasClientAssertion({ value }: AssertionKeys): boolean {
  const file = value("sasl.oauthbearer.assertion.file");
  return Boolean(file || value("sasl.oauthbearer.assertion.claim.iss"));
}

/** Throws Fault "configuration". */
export function readAssertion({ value, nameOf }: AssertionKeys): AssertionOrigin {
  const file = value("sasl.oauthbearer.assertion.file");
  if (file) return { file };
  const keyFile = value("sasl.oauthbearer.assertion.private.key.file");
  if (!keyFile) {
    const key = nameOf("sasl.oauthbearer.assertion.private.key.file");
    const why = "it is missing; a JWT assertion needs it or sasl.oauthbearer.assertion.file";
    throw new Fault("configuration", `Cannot use ${key}: ${why}`);
  }
  const aud = value("sasl.oauthbearer.assertion.claim.aud");
  const iss = value("sasl.oauthbearer.assertion.claim.iss");
  const sub = value("sasl.oauthbearer.assertion.claim.sub");
  const isElliptic = value("sasl.oauthbearer.assertion.algorithm").toUpperCase() === "ES256";
  return {
    algorithm: isElliptic ? "ES256" : "RS256",
    keyFile,
    passphrase: value("sasl.oauthbearer.assertion.private.key.passphrase") ?? undefined,
    templateFile: value("sasl.oauthbearer.assertion.template.file") || undefined,
    claims: { ...(aud && { aud }), ...(iss && { iss }), ...(sub && { sub }) },
    lifetimeSeconds: value("sasl.oauthbearer.assertion.claim.exp.seconds"),
    notBeforeSeconds: value("sasl.oauthbearer.assertion.claim.nbf.seconds"),
    hasId: value("sasl.oauthbearer.assertion.claim.jti.include"),
  };
}
