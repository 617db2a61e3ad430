// A provider's keys that cannot be read are counted.

import { type Files, systemClock } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ThreadCounters } from "../../../counters/thread_counters.ts";
import type { Logger } from "../../../logging.ts";
import { tokenCheck } from "./token_check.ts";

const test = suite("tokenCheck");

test("tokenCheck counts a failed refresh", async () => {
  const counters = new ThreadCounters();
  const files = { readWhole: () => Promise.resolve(undefined) } as unknown as Files;
  const logger = { warn: () => undefined } as unknown as Logger;
  const rules = { audiences: [], issuer: undefined, subjectClaim: "sub", scopeClaim: "scope" };
  const times = { clockSkewMs: 0, refreshMs: 1000, retryMs: 100, retryMsMax: 1000 };
  const options = { kind: "signed", keysUrl: "file:///keys.json", ...rules, ...times } as const;
  const checking = tokenCheck(options, { files, clock: systemClock, logger, counters });
  assert.match(await checking.then(String, String), "has no JSON Web Key Set");
  assert.is(counters.failedKeyRefreshes, 1);
});

test.run();
