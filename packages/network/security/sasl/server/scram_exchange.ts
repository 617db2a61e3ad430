// SCRAM at the server (RFC 5802): the client proves that it knows the password without sending it.
// Channel binding is not supported, as in Kafka.

import { createHmac } from "node:crypto";
import type { Random } from "@odradek/base";
import type { ExchangeStep, ServerExchange } from "../mechanism.ts";
import {
  isProof,
  randomText,
  SCRAM_ITERATIONS,
  scramKeyBytes,
  type ScramMechanism,
  scramText,
  serverSignature,
  type StoredScram,
  userOf,
} from "../scram.ts";

/** Who logs in with a name that the client has sent. */
export interface ScramIdentity {
  readonly credential: StoredScram;
  /** The owner of a delegation token. Absent: the name is the user's own. */
  readonly tokenOwner?: string;
  /** Ms until a delegation token expires. */
  readonly lifetimeMs?: number;
}

export interface ScramUsers {
  /** Undefined: there is no such user. `isToken`: the name is the id of a delegation token. */
  find(mechanism: ScramMechanism, name: string, isToken: boolean): ScramIdentity | undefined;
  /**
   * Makes up salts for names that are no users, so that no client learns which names are. The same
   * on all nodes and after a restart, and unknown to those who have not logged in.
   */
  readonly inventing: string;
}

/** User names are UTF-8 (RFC 5802). Kafka stores such names too, but authenticates only ASCII. */
const SAFE = "[^\\x00,=]";
const VALUE = "[\\x01-\\x2b\\x2d-\\x7f]+";
const [NAME, NONCE] = [`((?:${SAFE}|=2C|=3D)+)`, "([\\x21-\\x2b\\x2d-\\x7e]+)"];
const EXTENSIONS = `((?:,[A-Za-z]+=${VALUE})*)`;
const BASE64 = "((?:[a-zA-Z0-9/+]{4})*(?:[a-zA-Z0-9/+]{3}=|[a-zA-Z0-9/+]{2}==)?)";
const BARE = `((?:m=${VALUE},)?n=${NAME},r=${NONCE}${EXTENSIONS})`;
const FIRST = new RegExp(`^(n,(?:a=${NAME})?,)${BARE}$`);
const FINAL = new RegExp(`^(c=${BASE64},r=${NONCE}${EXTENSIONS}),p=${BASE64}$`);

const BAD: ExchangeStep = { kind: "failed" };

export class ScramExchange implements ServerExchange {
  readonly #mechanism: ScramMechanism;
  readonly #users: ScramUsers;
  readonly #random: Random;
  #asked: Asked | undefined;

  constructor(mechanism: ScramMechanism, users: ScramUsers, random: Random) {
    this.#mechanism = mechanism;
    this.#users = users;
    this.#random = random;
  }

  get user(): string | undefined {
    return this.#asked?.user;
  }

  step(token: Uint8Array): ExchangeStep {
    const message = Buffer.from(token).toString("utf8");
    const asked = this.#asked;
    if (asked !== undefined) return this.#finish(message, asked);
    const first = readFirst(message);
    if (first === undefined) return BAD;
    const { user, authorized } = first;
    if (authorized !== "" && authorized !== user) {
      const why = "Client requested an authorization id that is different from username";
      return { kind: "failed", text: `Authentication failed: ${why}` };
    }
    const known = this.#users.find(this.#mechanism, user, first.isToken);
    const credential = known?.credential ?? this.#invented(user);
    const { salt, iterations } = credential;
    const nonce = first.nonce + randomText(this.#random);
    const challenge = `r=${nonce},s=${Buffer.from(salt).toString("base64")},i=${iterations}`;
    this.#asked = { ...first, known, credential, nonce, challenge };
    return { kind: "challenge", token: Buffer.from(challenge) };
  }

  #finish(message: string, asked: Asked): ExchangeStep {
    const [, unproven = "", binding, nonce, , proofText] = FINAL.exec(message) ?? [];
    // librdkafka up to 2.6 repeats its own nonce before that of the server.
    if (proofText === undefined || nonce?.endsWith(asked.nonce) !== true) return BAD;
    if (binding !== Buffer.from(asked.header).toString("base64")) return BAD;
    const proof = Buffer.from(proofText, "base64");
    if (proof.length !== scramKeyBytes(this.#mechanism)) {
      return { kind: "malformed", text: `a proof of ${proof.length} bytes` };
    }
    const authMessage = `${asked.bare},${asked.challenge},${unproven}`;
    const {
      known,
      credential: { storedKey, serverKey },
      user,
    } = asked;
    const isRight = isProof(this.#mechanism, storedKey, { proof, authMessage });
    if (!isRight || known === undefined) return BAD;
    const signature = serverSignature(this.#mechanism, serverKey, authMessage);
    const { tokenOwner, lifetimeMs } = known;
    return {
      kind: "done",
      token: Buffer.from(`v=${Buffer.from(signature).toString("base64")}`),
      user: tokenOwner ?? user,
      isByToken: tokenOwner !== undefined,
      ...(tokenOwner !== undefined && { tokenId: user }),
      lifetimeMs,
    };
  }

  /** For a name that is no user. No proof fits its keys. */
  #invented(user: string): StoredScram {
    const bytes = createHmac("sha512", this.#users.inventing)
      .update(`${this.#mechanism} ${user}`)
      .digest();
    const key = new Uint8Array(bytes.subarray(0, scramKeyBytes(this.#mechanism)));
    const salt = new Uint8Array(Buffer.from(scramText(bytes)));
    return { salt, iterations: SCRAM_ITERATIONS.min, storedKey: key, serverKey: key };
  }
}

interface First {
  /** What channel binding repeats. */
  readonly header: string;
  /** The message without it. */
  readonly bare: string;
  readonly user: string;
  /** Whom the client wants to act as; empty: the user. */
  readonly authorized: string;
  readonly nonce: string;
  /** Whether the name is the id of a delegation token (KIP-48). */
  readonly isToken: boolean;
}

interface Asked extends First {
  readonly known: ScramIdentity | undefined;
  readonly credential: StoredScram;
  readonly challenge: string;
}

function readFirst(message: string): First | undefined {
  const [, header = "", asked = "", bare = "", name, nonce, extensions = ""] =
    FIRST.exec(message) ?? [];
  if (name === undefined || nonce === undefined) return undefined;
  const [user, authorized] = [userOf(name), userOf(asked)];
  if (user === undefined || authorized === undefined) return undefined;
  const isToken = extensions.toLowerCase().split(",").includes("tokenauth=true");
  return { header, bare, user, authorized, nonce, isToken };
}
