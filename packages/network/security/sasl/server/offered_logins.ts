// Makes the mechanisms of a listener from what its configuration says.

import type { Clock, Files, Random } from "@odradek/base";
import type { LoadGss } from "@odradek/base/gss";
import { RareLines } from "../../../bounds/rare_lines.ts";
import type { Logger } from "../../../logging.ts";
import type { OfferedLogins, OfferedMechanism } from "../../login_state.ts";
import type { ServerExchange } from "../mechanism.ts";
import { isScramMechanism } from "../scram.ts";
import { type TokenOptions, type TokenPorts, tokenCheck } from "../tokens/token_check.ts";
import { BearerExchange } from "./bearer_exchange.ts";
import type { GssapiOptions } from "./gssapi_exchange.ts";
import { plainExchange } from "./plain.ts";
import { ScramExchange, type ScramUsers } from "./scram_exchange.ts";

/** A mechanism as it is configured. */
export interface MechanismOptions {
  readonly name: string;
  readonly sessionMsMax: number;
  /** For PLAIN, by user. */
  readonly passwords: ReadonlyMap<string, string>;
  /** For OAUTHBEARER. */
  readonly tokens?: TokenOptions;
  /** For GSSAPI. */
  readonly kerberos?: GssapiOptions;
}

export interface LoginOptions {
  readonly mechanisms: readonly MechanismOptions[];
  readonly scramUsers: ScramUsers;
  readonly failureDelayMs: number;
  readonly gss?: LoadGss | undefined;
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly counters?: TokenPorts["counters"];
  /** Aborts when the listener closes, which stops the periodic refresh of a provider's keys. */
  readonly signal?: AbortSignal | undefined;
}

/** Throws Fault "configuration" if a file with keys cannot be read. */
export async function offeredLogins(options: LoginOptions): Promise<OfferedLogins> {
  const { failureDelayMs, clock } = options;
  const mechanisms = new Map<string, OfferedMechanism>();
  for (const mechanism of options.mechanisms) {
    const { name, sessionMsMax } = mechanism;
    mechanisms.set(name, { begin: await beginning(mechanism, options), sessionMsMax });
  }
  return { mechanisms, failureDelayMs, clock };
}

async function beginning(
  { name, passwords, tokens, kerberos }: MechanismOptions,
  options: LoginOptions,
): Promise<() => ServerExchange> {
  const { scramUsers, clock, random, logger } = options;
  if (isScramMechanism(name)) return () => new ScramExchange(name, scramUsers, random);
  const lines = new RareLines(clock, logger);
  if (kerberos !== undefined) {
    const { gssapiExchanges } = await import("./gssapi_exchange.ts");
    const warn = (why: string): void =>
      lines.write("keytab", { level: "warn", fields: {}, text: `GSSAPI is unavailable. ${why}` });
    return await gssapiExchanges(kerberos, { gss: options.gss, warn });
  }
  if (tokens === undefined) return () => plainExchange(passwords);
  const refused = (why: string): void =>
    lines.write("token", { level: "info", fields: {}, text: `A token was rejected: ${why}` });
  const bearer = { check: await tokenCheck(tokens, options), clock, refused };
  return () => new BearerExchange(bearer);
}
