// What `delegation-tokens` does, with the texts of Kafka's tool.

import type { DelegationToken } from "@odradek/client";
import { hmacOf, type TokensContext, type TokensFlags } from "./flags.ts";

export async function createToken({ admin, flags, terminal }: TokensContext): Promise<void> {
  const { maxLifeTimePeriod: period = -1, renewerPrincipal: renewers = [] } = flags;
  const [owner] = flags.ownerPrincipal ?? [];
  const isJson = flags.json === true;
  if (!isJson) {
    const what = `renewers :[${renewers.join(", ")}] , max-life-time-period :${period}`;
    terminal.print(`Calling create token operation with ${what}`);
  }
  const token = await admin.createDelegationToken({
    renewers,
    lifetimeMsMax: period,
    ...(owner === undefined ? {} : { owner }),
  });
  if (isJson) return terminal.print(JSON.stringify({ created: documentOf(token) }));
  terminal.print(`Created delegation token with tokenId : ${token.tokenId}`);
  printTokens({ terminal }, [token]);
}

export async function renewToken({ admin, flags, terminal }: TokensContext): Promise<void> {
  const { renewTimePeriod: period = -1 } = flags;
  const hmac = await hmacOf(flags);
  const isJson = flags.json === true;
  if (!isJson) {
    const what = `hmac :${shownHmac(flags)} , renew-time-period :${period}`;
    terminal.print(`Calling renew token operation with ${what}`);
  }
  const expiresMs = await admin.renewDelegationToken(Uint8Array.fromBase64(hmac), period);
  if (isJson) return terminal.print(JSON.stringify({ expiresMs }));
  terminal.print(`Completed renew operation. New expiry date : ${dateText(expiresMs)}`);
}

export async function expireToken({ admin, flags, terminal }: TokensContext): Promise<void> {
  const { expiryTimePeriod: period = -1 } = flags;
  const hmac = await hmacOf(flags);
  const isJson = flags.json === true;
  if (!isJson) {
    const what = `hmac :${shownHmac(flags)} , expire-time-period :${period}`;
    terminal.print(`Calling expire token operation with ${what}`);
  }
  const expiresMs = await admin.expireDelegationToken(Uint8Array.fromBase64(hmac), period);
  if (isJson) return terminal.print(JSON.stringify({ expiresMs }));
  terminal.print(`Completed expire operation. New expiry date : ${dateText(expiresMs)}`);
}

/** A secret that was kept in a file is not shown. */
function shownHmac({ hmac, hmacFile }: TokensFlags): string {
  return hmacFile === undefined ? `${hmac}` : "(in a file)";
}

export async function describeTokens({ admin, flags, terminal }: TokensContext): Promise<void> {
  const { ownerPrincipal: owners } = flags;
  const isJson = flags.json === true;
  if (!isJson) {
    terminal.print(
      owners === undefined
        ? "Calling describe token operation for current user."
        : `Calling describe token operation for owners: [${owners.join(", ")}]`,
    );
  }
  const tokens = await admin.describeDelegationTokens(owners);
  if (isJson) return terminal.print(JSON.stringify({ tokens: tokens.map(documentOf) }));
  terminal.write(`Total number of tokens : ${tokens.length}`);
  printTokens({ terminal }, tokens);
}

const COLUMNS = [
  ["TOKENID", 15],
  ["HMAC", 30],
  ["OWNER", 15],
  ["REQUESTER", 15],
  ["RENEWERS", 25],
  ["ISSUEDATE", 15],
  ["EXPIRYDATE", 15],
  ["MAXDATE", 15],
] as const;

/** Each line has an empty one before it. */
function printTokens(
  { terminal }: Pick<TokensContext, "terminal">,
  tokens: readonly DelegationToken[],
): void {
  const line = (cells: readonly string[]): string =>
    cells.map((cell, i) => cell.padEnd(COLUMNS[i]?.[1] ?? 0)).join(" ");
  terminal.print(["", terminal.paint("title", line(COLUMNS.map(([title]) => title)))]);
  for (const token of tokens) {
    terminal.print([
      "",
      line([
        token.tokenId,
        token.hmac.toBase64(),
        token.owner,
        token.requester,
        `[${token.renewers.join(", ")}]`,
        ...[token.issuedMs, token.expiresMs, token.endsMs].map(dateText),
      ]),
    ]);
  }
}

/** In the time zone of the machine, to the minute. */
function dateText(ms: number): string {
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) return "never";
  const two = (part: number): string => `${part}`.padStart(2, "0");
  const day = [date.getFullYear(), two(date.getMonth() + 1), two(date.getDate())].join("-");
  return `${day}T${two(date.getHours())}:${two(date.getMinutes())}`;
}

function documentOf({ hmac, ...token }: DelegationToken): object {
  return { ...token, hmac: hmac.toBase64() };
}
