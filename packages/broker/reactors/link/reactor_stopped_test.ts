// How a request fails when another reactor stops.

import { endpoint } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { ListGroups } from "@odradek/protocol/messages/list_groups";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { answerOf } from "../../testing/requests.ts";
import { ReactorStopped } from "./reactor_stopped.ts";

const test = suite("reactors/link/reactor_stopped");

test("an error is logged only if the client is still connected", async () => {
  const failing = endpoint(ListGroups, {
    handle: () => Promise.reject(new ReactorStopped()),
    refuse: (_, { code }) => ({ errorCode: code, groups: [] }),
  });
  // `answerOf` rejects with a logged error.
  const send = (signal: AbortSignal) =>
    answerOf(ListGroups, failing, { version: 0, body: {}, signal });
  assert.is((await send(AbortSignal.abort())).errorCode, errors.KAFKA_STORAGE_ERROR.code);
  assert.instance(await send(new AbortController().signal).catch((error) => error), ReactorStopped);
});

test.run();
