// Forwarded requests whose errors become those of their Envelope.

import { allowAll, Dispatch, endpoint, type RequestContext } from "@odradek/network";
import { RequestHeader } from "@odradek/protocol/header";
import { DescribeAcls } from "@odradek/protocol/messages/describe_acls";
import { Refusal } from "@odradek/protocol/refusal";
import { DefaultPrincipal } from "@odradek/protocol/schemas/principal";
import { encodeVersioned } from "@odradek/protocol/schemas/versioned";
import { Writer } from "@odradek/protocol/wire/writer";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { envelopeEndpoint, handedOn } from "./envelope.ts";

const test = suite("envelope");

/** Returns the error of an Envelope whose request fails later. */
async function errorOfEnvelope(cause: unknown, signal: AbortSignal) {
  const handle = (): Promise<never> => Promise.reject(cause);
  const inner = new Dispatch({
    endpoints: [handedOn(endpoint(DescribeAcls, { handle, refuse: () => undefined }))],
    hooks: allowAll,
    logger: { error: () => undefined } as never,
    fatal: () => assert.unreachable(),
  });
  const writer = new Writer();
  const header = { requestApiKey: DescribeAcls.key, requestApiVersion: 1 };
  RequestHeader.codec(1).write(writer, { ...header, correlationId: 1, clientId: "" });
  DescribeAcls.request.codec(1).write(writer, DescribeAcls.request.type.zero);
  const principal = { type: "User", name: "a", tokenAuthenticated: false };
  const request = {
    requestData: writer.finishWhole(),
    requestPrincipal: encodeVersioned(DefaultPrincipal, principal, 0),
    clientHostAddress: Uint8Array.of(127, 0, 0, 1),
  };
  const handled = envelopeEndpoint(inner, allowAll).handle(request, { signal } as RequestContext);
  const error = await Promise.resolve(handled).catch((thrown: unknown) => thrown);
  assert.is(inner.bugs, 0);
  return error;
}

test("an abandoned request abandons its Envelope, and is not counted as a bug", async () => {
  const signal = AbortSignal.abort();
  assert.is(await errorOfEnvelope(signal.reason, signal), signal.reason);
});

test("NOT_CONTROLLER after a wait is the error of the Envelope", async () => {
  const refusal = new Refusal("NOT_CONTROLLER");
  assert.is(await errorOfEnvelope(refusal, new AbortController().signal), refusal);
});

test.run();
