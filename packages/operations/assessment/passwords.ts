// Brokers do not return credentials, so the only way to compare a password is to authenticate
// with it.

import { BrokerRefused, type Cluster, type ScramMechanism } from "@odradek/client";
import { Link } from "@odradek/client/cluster/link";
import { saslLogin } from "@odradek/network/security/sasl/client/credentials";

export interface PasswordCheck {
  readonly user: string;
  readonly password: string;
  /** The mechanisms for which the user has a credential. */
  readonly mechanisms: readonly ScramMechanism[];
}

/** "unknown" if the listener of `cluster` offers none of the mechanisms. */
export async function checkPassword(
  cluster: Cluster,
  { user: username, password, mechanisms }: PasswordCheck,
): Promise<"same" | "different" | "unknown"> {
  const { route, settings, clock, random } = cluster;
  let result: "same" | "unknown" = "unknown";
  for (const mechanism of route.sasl ? mechanisms : []) {
    const sasl = saslLogin({ mechanism, username, password }, random);
    try {
      await cluster.persist(async () => {
        const { address } = await cluster.link("any");
        const expected = cluster.expectedNode();
        (await Link.open(address, { ...route, ...settings, clock, sasl, expected })).close();
      });
      result = "same";
    } catch (error) {
      if (!(error instanceof BrokerRefused)) throw error;
      if (error.error === "SASL_AUTHENTICATION_FAILED") return "different";
      if (error.error !== "UNSUPPORTED_SASL_MECHANISM") throw error;
    }
  }
  return result;
}
