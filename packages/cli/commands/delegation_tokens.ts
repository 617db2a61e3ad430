// odradek delegation-tokens: creates, renews, expires and describes tokens with which clients log
// in as their owner (kafka-delegation-tokens).

import { Admin } from "@odradek/client";
import type { CliCommand } from "../command.ts";
import {
  createToken,
  describeTokens,
  expireToken,
  renewToken,
} from "../delegation_tokens/actions.ts";
import {
  actionOf,
  type TokensAction,
  type TokensContext,
  type TokensFlags,
} from "../delegation_tokens/flags.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { milliseconds } from "../flags/units.ts";
import { gather } from "../flags/values.ts";
import { addVerbs, type Verbs } from "../grammar/verbs.ts";
import type { Terminal } from "../terminal.ts";

const ACTIONS: Readonly<Record<TokensAction, (context: TokensContext) => Promise<void>>> = {
  create: createToken,
  renew: renewToken,
  expire: expireToken,
  describe: describeTokens,
};

const VERBS: Verbs = {
  create: {
    help: "create a token",
    flags: ["--owner-principal", "--renewer-principal", "--max-life-time-period"],
  },
  renew: {
    help: "renew a token, extending its expiry time",
    flags: ["--hmac", "--hmac-file", "--renew-time-period"],
  },
  expire: { help: "expire a token", flags: ["--hmac", "--hmac-file", "--expiry-time-period"] },
  describe: { help: "show the tokens that you own or may describe", flags: ["--owner-principal"] },
};

export const delegationTokens: CliCommand = {
  name: "delegation-tokens",
  examples: [
    "odradek delegation-tokens create --renewer-principal User:bob --command-config a.properties",
    "odradek delegation-tokens describe --command-config a.properties",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--owner-principal <User:name>", "token owner (default: you); repeatable", gather)
      .option("--renewer-principal <User:name>", "an additional renewer; repeatable", gather)
      .option("--hmac <text>", "the token's HMAC")
      .option("--hmac-file <file>", "file with the HMAC; keeps it out of the process list")
      .option(
        "--max-life-time-period <ms>",
        "maximum lifetime (default: cluster config)",
        milliseconds,
      )
      .option(
        "--renew-time-period <ms>",
        "time until the new expiry (default: cluster config)",
        milliseconds,
      )
      .option("--expiry-time-period <ms>", "time until expiry (default: immediately)", milliseconds)
      .option("--json", "output as JSON");
    addVerbs(program, VERBS, (flags: TokensFlags) => run(flags, terminal));
  },
};

async function run(flags: TokensFlags, terminal: Terminal): Promise<void> {
  const action = ACTIONS[actionOf(flags)];
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  await action({ admin: new Admin(cluster), flags, terminal });
}
