// Which protocol error messages are the same as in kafkajs.

import { createRequire } from "node:module";
import { errorName } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { protocolError } from "./protocol_errors.ts";
import { MATCHED_MESSAGES } from "./protocol_messages.ts";

const test = suite("errors/protocol_messages");

const { errorCodes } = createRequire(import.meta.url)("kafkajs/src/protocol/error") as {
  readonly errorCodes: readonly { readonly code: number; readonly message: string }[];
};

test("exactly the messages that applications match on are those of kafkajs", () => {
  const verbatim = errorCodes
    .filter(({ code, message }) => protocolError(code).message === message)
    .map(({ code }) => errorName(code));
  assert.equal(verbatim, Object.keys(MATCHED_MESSAGES));
});

test.run();
