// How programs log in to brokers.

import type { Logger } from "./logging.ts";

export interface OauthbearerProviderResponse {
  /** The token. */
  value: string;
}

type SASLMechanismOptionsMap = {
  plain: { username: string; password: string };
  "scram-sha-256": { username: string; password: string };
  "scram-sha-512": { username: string; password: string };
  aws: {
    authorizationIdentity: string;
    accessKeyId: string;
    secretAccessKey: string;
    sessionToken?: string;
  };
  /** Called for each authentication. */
  oauthbearer: { oauthBearerProvider: () => Promise<OauthbearerProviderResponse> };
};

export type SASLMechanism = keyof SASLMechanismOptionsMap;
type SASLMechanismOptions<T> = T extends SASLMechanism
  ? { mechanism: T } & SASLMechanismOptionsMap[T]
  : never;
export type SASLOptions = SASLMechanismOptions<SASLMechanism>;

/** The bytes start with their length, a signed 32-bit integer. */
type SaslAuthenticationRequest = { encode: () => Buffer | Promise<Buffer> };
/** `decode` receives the bytes with their length prefix. */
type SaslAuthenticationResponse<ParseResult> = {
  decode: (rawResponse: Buffer) => Buffer | Promise<Buffer>;
  parse: (data: Buffer) => ParseResult;
};

export type SaslAuthenticateArgs<ParseResult> = {
  request: SaslAuthenticationRequest;
  response?: SaslAuthenticationResponse<ParseResult>;
};

export type Authenticator = { authenticate: () => Promise<void> };

export type AuthenticationProviderArgs = {
  /** The broker's advertised host. */
  host: string;
  port: number;
  logger: Logger;
  /** Sends bytes to the broker, and returns its response. */
  saslAuthenticate: <ParseResult>(
    args: SaslAuthenticateArgs<ParseResult>,
  ) => Promise<ParseResult | undefined>;
};

/** A custom SASL mechanism. */
export type Mechanism = {
  mechanism: string;
  authenticationProvider: (args: AuthenticationProviderArgs) => Authenticator;
};
