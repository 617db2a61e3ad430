// Delegation tokens: how long they live, and who may change that.

import type { ClusterImage } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { imageOf } from "@odradek/metadata/testing/image_of";
import type { ErrorName } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances, refuses } from "../testing/circumstances.ts";
import {
  decideCreateToken,
  decideExpireToken,
  decideRemoveExpiredTokens,
  decideRenewToken,
  type TokenChange,
} from "./delegation_tokens.ts";

const test = suite("decide/delegation_tokens");

const H = 3_600_000n;
const given = circumstances();
const now = BigInt(given.now);
const ALICE = { owner: "User:alice", requester: "User:admin", renewers: ["User:bob"] };

function created(lifetimeMs = -1n) {
  const { records, reply } = decideCreateToken(imageOf([]), given, { ...ALICE, lifetimeMs });
  return { image: imageOf(records), token: reply };
}

function change(image: ClusterImage, draft: Partial<TokenChange> = {}): TokenChange {
  const [token] = image.delegationTokens.values();
  return { tokenOf: () => token, principal: "User:alice", periodMs: -1n, ...draft };
}

function later(ms: bigint) {
  return { ...given, now: Number(now + ms) };
}

test("decideCreateToken lets a token end after a day, and never live longer than a week", () => {
  const lifetimes = [-1n, 0n, 2n * H, 400n * H].map((lifetimeMs) => {
    const { maxTimestamp, expirationTimestamp } = created(lifetimeMs).token;
    return [(maxTimestamp - now) / H, (expirationTimestamp - now) / H];
  });
  assert.equal(lifetimes, [
    [168n, 24n],
    [168n, 24n],
    [2n, 2n],
    [168n, 24n],
  ]);
});

test("decideCreateToken gives each token an id of its own", () => {
  const { image, token } = created();
  assert.equal(image.delegationTokens.get(token.tokenId), token);
  assert.match(token.tokenId, /^[\w-]{22}$/);
  const other = decideCreateToken(image, given, { ...ALICE, lifetimeMs: -1n });
  assert.is.not(other.reply.tokenId, token.tokenId);
});

test("decideRenewToken puts off the end up to the greatest age", () => {
  const { image } = created(30n * H);
  for (const [periodMs, hours] of [
    [-1n, 30n],
    [2n * H, 12n],
    [400n * H, 30n],
  ] as const) {
    const { records, reply } = decideRenewToken(image, later(10n * H), change(image, { periodMs }));
    assert.is((reply - now) / H, hours);
    const [token] = imageOf(records, image).delegationTokens.values();
    assert.is(token?.expirationTimestamp, reply);
  }
});

test("decideExpireToken removes a token at once, or sets its end", () => {
  const { image } = created();
  const gone = decideExpireToken(image, given, change(image, { principal: "User:bob" }));
  assert.is(imageOf(gone.records, image).delegationTokens.size, 0);
  assert.is(gone.reply, now);
  const soon = decideExpireToken(image, given, change(image, { periodMs: H }));
  assert.is(soon.reply, now + H);
});

test("decideRenewToken and decideExpireToken refuse others, and what is not there", () => {
  const { image } = created();
  const ended = later(25n * H);
  const table: [ErrorName, Partial<TokenChange>, typeof given][] = [
    ["DELEGATION_TOKEN_OWNER_MISMATCH", { principal: "User:admin" }, given],
    ["DELEGATION_TOKEN_NOT_FOUND", { tokenOf: () => undefined }, given],
    ["DELEGATION_TOKEN_EXPIRED", { periodMs: 5n }, ended],
  ];
  for (const [error, draft, at] of table) {
    refuses(() => decideRenewToken(image, at, change(image, draft)), error);
    refuses(() => decideExpireToken(image, at, change(image, draft)), error);
  }
  const old = { ...image, features: new Map([["metadata.version", 13]]) };
  refuses(() => decideRenewToken(old, given, change(image)), "UNSUPPORTED_VERSION");
});

test("the timestamps of an unlimited token saturate at the largest int64", () => {
  const max = 2n ** 63n - 1n;
  const config = configOf({
    "delegation.token.max.lifetime.ms": `${max}`,
    "delegation.token.expiry.time.ms": `${max}`,
  });
  const unlimited = { ...given, config };
  const { records, reply } = decideCreateToken(imageOf([]), unlimited, {
    ...ALICE,
    lifetimeMs: max,
  });
  assert.equal([reply.maxTimestamp, reply.expirationTimestamp], [max, max]);
  const image = imageOf(records);
  for (const decide of [decideRenewToken, decideExpireToken]) {
    assert.is(decide(image, unlimited, change(image, { periodMs: max })).reply, max);
  }
});

test("a token is removed when its lifetime has elapsed, not when the clock steps past it", () => {
  const clockHistory = [{ firstMs: 0, lastMs: given.now, shiftMs: Number(100n * H) }];
  const removed = (hours: bigint): number =>
    decideRemoveExpiredTokens(created().image, { ...later(hours * H), clockHistory }).reply;
  assert.equal([removed(123n), removed(125n)], [0, 1]);
});

test.run();
