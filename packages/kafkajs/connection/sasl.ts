// Logs in as the option `sasl` says: by a mechanism that is built in, or by one of the program.

import type { Address, Random } from "@odradek/base";
import { PeerRefused } from "@odradek/network/outgoing/peer_refused";
import { saslLogin } from "@odradek/network/security/sasl/client/credentials";
import type { ClientExchange, SaslLogin } from "@odradek/network/security/sasl/client/exchange";
import { oauthBearerExchange } from "@odradek/network/security/sasl/client/oauthbearer";
import { KafkaJSSASLAuthenticationError } from "../errors/errors.ts";
import type { Logger } from "../types/logging.ts";
import type { Mechanism, SASLOptions } from "../types/sasl.ts";
import { providedExchange } from "./provided_exchange.ts";

export interface LoginPorts {
  readonly random: Random;
  readonly logger: Logger;
}

/** Throws KafkaJSSASLAuthenticationError if something is missing. */
export function loginOf(sasl: SASLOptions | Mechanism, { random, logger }: LoginPorts): SaslLogin {
  const mechanism = sasl.mechanism.toUpperCase();
  const begin = beginnerOf(sasl, { random, logger });
  return { mechanism, begin: (to) => named(begin(to), mechanism), random };
}

const BY_PASSWORD = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] as const;

/** Programs match the texts of refusals, which name the mechanism. */
const NAMES: Readonly<Record<string, string>> = {
  "SCRAM-SHA-256": "SCRAM SHA256",
  "SCRAM-SHA-512": "SCRAM SHA512",
  AWS: "AWS-IAM",
};

function named(exchange: ClientExchange, mechanism: string): ClientExchange {
  if (exchange.refused !== undefined) return exchange;
  const what = `SASL ${NAMES[mechanism] ?? mechanism} authentication failed`;
  return {
    step: (challenge) => exchange.step(challenge),
    refused: ({ error, message }) => new PeerRefused(error, `${what}: ${message}`),
  };
}

function beginnerOf(
  sasl: SASLOptions | Mechanism,
  { random, logger }: LoginPorts,
): (to: Address) => ClientExchange {
  if ("authenticationProvider" in sasl) {
    const { mechanism, authenticationProvider: provider } = sasl;
    const own = logger.namespace(`SaslAuthenticator-${mechanism.toUpperCase()}`);
    return (to) => providedExchange(provider, to, own);
  }
  // Programs in JavaScript write the names as they like.
  const options = { ...sasl, mechanism: sasl.mechanism.toLowerCase() } as SASLOptions;
  switch (options.mechanism) {
    case "aws":
      return () => awsExchange(options);
    case "oauthbearer":
      return () => oauthBearerExchange(() => tokenOf(options.oauthBearerProvider));
    default: {
      const name = BY_PASSWORD.find((one) => one === sasl.mechanism.toUpperCase());
      if (name === undefined) {
        const what = `SASL ${sasl.mechanism.toUpperCase()} mechanism is not supported`;
        throw failed(`${what}. Pass an authenticationProvider for it`);
      }
      const { username, password } = options;
      if (username == null || password == null) {
        const what = name === "PLAIN" ? "SASL Plain" : `SASL ${NAMES[name]} authentication`;
        throw failed(`${what}: Invalid username or password`);
      }
      return saslLogin({ mechanism: name, username, password }, random).begin;
    }
  }
}

async function tokenOf(provider: (() => Promise<{ value: string }>) | undefined) {
  if (provider == null) throw failed("SASL OAUTHBEARER: Missing OAuth bearer token provider");
  const token = await provider();
  if (token?.value == null) throw failed("SASL OAUTHBEARER: Invalid OAuth bearer token");
  return token;
}

/** The mechanism of a plugin for brokers; Amazon's own clusters need a provider. */
function awsExchange(options: Extract<SASLOptions, { mechanism: "aws" }>): ClientExchange {
  const names = ["authorizationIdentity", "accessKeyId", "secretAccessKey"] as const;
  const missing = names.find((name) => !options[name]);
  if (missing !== undefined) throw failed(`SASL AWS-IAM: Missing ${missing}`);
  const parts = [...names.map((name) => options[name]), options.sessionToken ?? ""];
  let isSent = false;
  return {
    step() {
      if (isSent) return undefined;
      isSent = true;
      return new TextEncoder().encode(parts.join("\0"));
    },
  };
}

function failed(message: string): KafkaJSSASLAuthenticationError {
  return new KafkaJSSASLAuthenticationError(message);
}
