// How a request fails when another reactor stops.

import { endpoint } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { ListGroups } from "@odradek/protocol/messages/list_groups";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { answerOf } from "../testing/requests.ts";
import { ReactorStopped } from "./reactor_stopped.ts";

const test = suite("reactors/link/reactor_stopped");

test("the client gets a retriable error, and no error is logged", async () => {
  const failing = endpoint(ListGroups, {
    handle: () => Promise.reject(new ReactorStopped()),
    refuse: (_, { code }) => ({ errorCode: code, groups: [] }),
  });
  // `answerOf` rejects with a logged error.
  const { errorCode } = await answerOf(ListGroups, failing, { version: 0, body: {} });
  assert.is(errorCode, errors.KAFKA_STORAGE_ERROR.code);
});

test.run();
