// The flags of `delegation-tokens`, and which of them can stand together.

import type { Admin } from "@odradek/client";
import { Failure } from "../failure.ts";
import { readText } from "../flags/text_file.ts";
import type { Terminal } from "../terminal.ts";

export interface TokensFlags {
  readonly create?: boolean;
  readonly renew?: boolean;
  readonly expire?: boolean;
  readonly describe?: boolean;
  readonly ownerPrincipal?: readonly string[];
  readonly renewerPrincipal?: readonly string[];
  readonly hmac?: string;
  readonly hmacFile?: string;
  readonly maxLifeTimePeriod?: number;
  readonly renewTimePeriod?: number;
  readonly expiryTimePeriod?: number;
  readonly json?: boolean;
}

/** What the actions work with. */
export interface TokensContext {
  readonly admin: Admin;
  readonly flags: TokensFlags;
  readonly terminal: Terminal;
}

export type TokensAction = "create" | "renew" | "expire" | "describe";

type Flag = keyof TokensFlags;

const EXCLUDED: Readonly<Record<TokensAction, readonly Flag[]>> = {
  create: ["hmac", "hmacFile", "renewTimePeriod", "expiryTimePeriod"],
  renew: ["renewerPrincipal", "maxLifeTimePeriod", "expiryTimePeriod", "ownerPrincipal"],
  expire: ["renewerPrincipal", "maxLifeTimePeriod", "renewTimePeriod", "ownerPrincipal"],
  describe: ["renewTimePeriod", "maxLifeTimePeriod", "hmac", "hmacFile", "expiryTimePeriod"],
};

/** The one action. Throws Failure for flags that cannot stand together. */
export function actionOf(flags: TokensFlags): TokensAction {
  const all = Object.keys(EXCLUDED) as TokensAction[];
  const [action, ...others] = all.filter((one) => flags[one]);
  if (action === undefined || others.length > 0) {
    const actions = "--create, --renew, --expire or --describe";
    throw new Failure(`Command must include exactly one action: ${actions}`);
  }
  const other = EXCLUDED[action].find((one) => flags[one] !== undefined);
  if (other !== undefined) {
    throw new Failure(`Option "[${action}]" can't be used with option "[${nameOf(other)}]"`);
  }
  return action;
}

function nameOf(flag: Flag): string {
  return flag.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** The secret of the token that is meant, as Kafka's tool prints it. */
export async function hmacOf({ hmac, hmacFile }: TokensFlags): Promise<string> {
  const text = hmacFile === undefined ? hmac : (await readText(hmacFile)).trim();
  if (text === undefined) throw new Failure('Missing required argument "[hmac]"');
  if (/^[A-Za-z0-9+/]+=*$/.test(text)) return text;
  throw new Failure("The token HMAC must be base64, as printed by create");
}
