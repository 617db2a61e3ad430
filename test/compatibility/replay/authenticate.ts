// Runs a SASL exchange on a scenario's connection.

import { systemClock, systemRandom } from "@odradek/base";
import type { ScramMechanism } from "@odradek/client";
import type { ClientExchange } from "@odradek/network/security/sasl/client/exchange";
import { oauthBearerExchange } from "@odradek/network/security/sasl/client/oauthbearer";
import { scramExchange } from "@odradek/network/security/sasl/client/scram";
import { unsecuredToken } from "@odradek/network/security/sasl/client/unsecured_token";
import type { JsonObject } from "@odradek/protocol/schema/json";
import type { ScenarioConnection } from "./connection.ts";

/** Returns the last response, with the earlier ones in `before`. */
export async function authenticate(
  connection: ScenarioConnection,
  [credentials = "", ...messages]: readonly string[],
): Promise<JsonObject> {
  const [name = "", username = "", secret = ""] = credentials.split(":");
  const mechanism = name === "TOKEN" ? "SCRAM-SHA-256" : name;
  const exchange = messages.length > 0 ? scripted(messages) : exchangeOf(name, username, secret);
  const software = { clientSoftwareName: "compare", clientSoftwareVersion: "1" };
  if (connection.requestCount === 0) await connection.request("ApiVersions:3", software);
  const before: JsonObject[] = [];
  let response = await connection.request("SaslHandshake:1", { mechanism });
  while (response["errorCode"] === 0) {
    const authBytes = await exchange.step(Buffer.from(`${response["authBytes"] ?? ""}`, "latin1"));
    if (authBytes === undefined) break;
    before.push(response);
    response = await connection.request("SaslAuthenticate:2", { authBytes });
  }
  return { before, ...response };
}

function exchangeOf(name: string, username: string, secret: string): ClientExchange {
  if (name === "PLAIN") return scripted([`\0${username}\0${secret}`]);
  if (name === "OAUTHBEARER") {
    const token = { claims: { sub: username }, lifetimeSeconds: Number(secret || 3600) };
    return oauthBearerExchange(async () => ({ value: unsecuredToken(token, systemClock) }));
  }
  const user = { username, password: async () => secret, isToken: name === "TOKEN" };
  return scramExchange(
    user.isToken ? "SCRAM-SHA-256" : (name as ScramMechanism),
    user,
    systemRandom,
  );
}

function scripted(messages: readonly string[]): ClientExchange {
  const rest = [...messages];
  return {
    step(challenge) {
      const nonce = /^r=([^,]*)/.exec(Buffer.from(challenge).toString())?.[1] ?? "";
      const message = rest
        .shift()
        ?.replace(/\\0|\\x(\w\w)/g, (_, hex = "0") => String.fromCharCode(Number(`0x${hex}`)))
        .replace("{r}", () => nonce);
      return message === undefined ? undefined : Buffer.from(message, "latin1");
    },
  };
}
