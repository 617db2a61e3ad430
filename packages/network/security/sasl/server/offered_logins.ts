// Makes the mechanisms of a listener from what its configuration says.

import type { Clock, Files, Random } from "@odradek/base";
import type { LoadGss } from "@odradek/base/gss";
import { RareLines } from "../../../bounds/rare_lines.ts";
import type { MechanismState, ThreadCounters } from "../../../counters/thread_counters.ts";
import type { Logger } from "../../../logging.ts";
import type { OfferedLogins, OfferedMechanism } from "../../login_state.ts";
import type { ServerExchange } from "../mechanism.ts";
import { isScramMechanism } from "../scram.ts";
import { type TokenOptions, tokenCheck } from "../tokens/token_check.ts";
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
  /** The current passwords of PLAIN, by user. Default: those of the mechanism. */
  readonly plainUsers?: () => ReadonlyMap<string, string>;
  readonly failureDelayMs: number;
  readonly gss?: LoadGss | undefined;
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly counters?: ThreadCounters | undefined;
  /** The listener's index in `listeners`. Absent: the state of its mechanisms is not published. */
  readonly listenerIndex?: number;
  /** Why mechanisms are disabled. */
  readonly errors?: readonly string[];
  /** Whether any listener of the node reads groups from tokens. */
  readonly usesGroups?: boolean;
  /** Aborts when the listener closes, which stops the periodic refresh of a provider's keys. */
  readonly signal?: AbortSignal | undefined;
}

/** Throws Fault "configuration" if a file with keys cannot be read. */
export async function offeredLogins(options: LoginOptions): Promise<OfferedLogins> {
  const { failureDelayMs, clock } = options;
  const mechanisms = new Map<string, OfferedMechanism>();
  for (const mechanism of options.mechanisms) {
    const { name, sessionMsMax } = mechanism;
    const plain = await beginning(mechanism, options);
    const begin = options.usesGroups ? () => withGroups(plain(), name) : plain;
    mechanisms.set(name, { begin, sessionMsMax, isRemoved: removalCheck(mechanism, options) });
  }
  if (options.errors?.length) reporter("config", options)("failing");
  return { mechanisms, failureDelayMs, clock };
}

function removalCheck(
  { name }: MechanismOptions,
  { scramUsers, plainUsers }: LoginOptions,
): OfferedMechanism["isRemoved"] {
  if (isScramMechanism(name)) {
    return (user, tokenId) => !scramUsers.find(name, tokenId ?? user, tokenId !== undefined);
  }
  return name === "PLAIN" && plainUsers ? (user) => !plainUsers().has(user) : undefined;
}

function reporter(
  source: Parameters<ThreadCounters["setMechanismState"]>[1],
  { counters, listenerIndex = -1 }: LoginOptions,
): (state: MechanismState) => void {
  return (state) => {
    if (listenerIndex >= 0) counters?.setMechanismState(listenerIndex, source, state);
  };
}

/**
 * A user must not escape a group's Deny with a delegation token, or on a listener that does not
 * read the groups claim.
 */
function withGroups(exchange: ServerExchange, mechanism: string): ServerExchange {
  return {
    get user() {
      return exchange.user;
    },
    async step(token) {
      const step = await exchange.step(token);
      if (step.kind !== "done" || !(step.isByToken || mechanism === "OAUTHBEARER")) return step;
      return { ...step, groups: step.groups ?? "unknown" };
    },
  };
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
    const { gss, signal } = options;
    const report = reporter("keytab", options);
    return await gssapiExchanges(kerberos, { gss, warn, clock, signal, report });
  }
  if (tokens === undefined) return () => plainExchange(options.plainUsers?.() ?? passwords);
  const refused = (why: string): void =>
    lines.write("token", { level: "info", fields: {}, text: `A token was rejected: ${why}` });
  const unknownGroups = (user: string, why: string): void => {
    options.counters?.metUnknownGroups();
    const effect = "The Deny ACLs of all groups apply to it, and the Allow ACLs of none";
    const text = `The groups of user ${JSON.stringify(user)} are unknown: ${why}. ${effect}`;
    lines.write("groups", { level: "warn", fields: {}, text });
  };
  const check = await tokenCheck(tokens, { ...options, report: reporter("jwks", options) });
  const bearer = { check, clock, refused, unknownGroups };
  return () => new BearerExchange(bearer);
}
