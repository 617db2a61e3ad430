// How the probe of the quorum reads errors.

import { errors } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { quorumAt } from "./reachability.ts";

const test = suite("reachability");

test("a controller that denies the request is not a lost quorum", async () => {
  const withError = ({ code }: { readonly code: number }) =>
    quorumAt({ ask: async () => ({ errorCode: code, errorMessage: null, topics: [] }) } as never);
  assert.is(await withError(errors.CLUSTER_AUTHORIZATION_FAILED), "denied");
  assert.is(await withError(errors.REQUEST_TIMED_OUT), "lost");
});

test.run();
