// Credentials as configurations describe them: tokens for OAUTHBEARER may come from elsewhere.

import { type Clock, Fault, type Files, type Random, reason } from "@odradek/base";
import { decodeText } from "@odradek/base/texts/decode";
import { CONFIG_FILE_BYTES_MAX } from "@odradek/base/texts/size_limits";
import type { AssertionSigning } from "./assertion.ts";
import type { PasswordCredentials, SaslCredentials } from "./credentials.ts";
import { type AssertionEndpoint, issuedTokens, type TokenEndpoint } from "./token_endpoint.ts";
import { type UnsecuredClaims, unsecuredToken } from "./unsecured_token.ts";

type AssertionSource = AssertionSigning | { readonly file: string };

interface AssertionSettings extends Omit<AssertionEndpoint, "assertion"> {
  readonly kind: "assertion";
  readonly assertion: AssertionSource;
}

export type TokenSettings =
  /** Made here, without a signature. */
  | ({ readonly kind: "unsecured" } & UnsecuredClaims)
  | ({ readonly kind: "endpoint" } & TokenEndpoint)
  | AssertionSettings
  /** In a file, which is read for each login: another process keeps the token in it fresh. */
  | { readonly kind: "file"; readonly path: string };

export interface TokenSourcePorts {
  readonly clock: Pick<Clock, "now" | "monotonic">;
  readonly random: Random;
  readonly files: Pick<Files, "readWhole">;
}

export type ConfiguredCredentials =
  | PasswordCredentials
  | {
      readonly mechanism: "OAUTHBEARER";
      readonly source: TokenSettings;
      readonly extensions: Readonly<Record<string, string>>;
    };

export function credentialsOf(
  configured: ConfiguredCredentials,
  ports: TokenSourcePorts,
): SaslCredentials {
  if (configured.mechanism !== "OAUTHBEARER") return configured;
  const { mechanism, source, extensions } = configured;
  return { mechanism, token: tokensOf(source, ports), extensions };
}

/** Returns a function for the token of a login. */
function tokensOf(settings: TokenSettings, ports: TokenSourcePorts): () => Promise<string> {
  const { clock, files } = ports;
  switch (settings.kind) {
    case "unsecured":
      return async () => unsecuredToken(settings, clock);
    case "endpoint":
      return issuedTokens(settings, clock);
    case "assertion": {
      const assertion = (): Promise<string> => assertionOf(settings.assertion, ports);
      return issuedTokens({ ...settings, assertion }, clock);
    }
    case "file":
      return () => readText(settings.path, "token", files);
  }
}

async function assertionOf(source: AssertionSource, ports: TokenSourcePorts): Promise<string> {
  const read = (path: string, what: string): Promise<string> => readText(path, what, ports.files);
  if ("file" in source) return await read(source.file, "assertion");
  const { signAssertion } = await import("./assertion.ts");
  return await signAssertion(source, { ...ports, read });
}

async function readText(
  path: string,
  what: string,
  files: Pick<Files, "readWhole">,
): Promise<string> {
  try {
    const bytes = await files.readWhole(path, CONFIG_FILE_BYTES_MAX);
    if (bytes !== undefined) return decodeText(bytes).trim();
  } catch (error) {
    throw new Fault("configuration", `Cannot read the ${what} in "${path}": ${reason(error)}`);
  }
  throw new Fault("configuration", `There is no ${what} in "${path}"`);
}
