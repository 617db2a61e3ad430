// A forwarded request that stops because its broker has disconnected.

import { allowAll, Dispatch, endpoint, type RequestContext } from "@odradek/network";
import { RequestHeader } from "@odradek/protocol/header";
import { DescribeAcls } from "@odradek/protocol/messages/describe_acls";
import { DefaultPrincipal } from "@odradek/protocol/schemas/principal";
import { encodeVersioned } from "@odradek/protocol/schemas/versioned";
import { Writer } from "@odradek/protocol/wire/writer";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { envelopeEndpoint } from "./envelope.ts";

const test = suite("envelope");

test("an abandoned request abandons its Envelope, and is not counted as a bug", async () => {
  const signal = AbortSignal.abort();
  const handle = (): Promise<never> => Promise.reject(signal.reason);
  const inner = new Dispatch({
    endpoints: [endpoint(DescribeAcls, { handle, refuse: () => undefined })],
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
  assert.is(await Promise.resolve(handled).catch((error: unknown) => error), signal.reason);
  assert.is(inner.bugs, 0);
});

test.run();
