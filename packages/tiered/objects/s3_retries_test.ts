// Tests the S3 driver against a mock that throttles, fails or is silent.
// Runs in its own process.

import type { ServerResponse } from "node:http";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { rejection } from "../testing/objects_contract.ts";
import { fail, type Handler, InstantClock, mock } from "../testing/s3_mock.ts";

const test = suite("S3 retries");

const UPLOAD = "<Result><UploadId>1</UploadId><IsTruncated>false</IsTruncated></Result>";

test("every operation outlasts five throttled attempts", async () => {
  let requests = 0;
  using s3 = await mock(({ method, headers }, response) => {
    if (++requests % 6 === 1) return fail(response, 429, "TooManyRequests");
    if (requests % 6 !== 0) return fail(response, 503, "SlowDown");
    return response.end(headers.range ? "a" : method === "PUT" ? "" : UPLOAD);
  });
  const bytes = Uint8Array.of(1);
  await s3.put("a", bytes);
  await s3.get("a", 0, bytes);
  await s3.list("a/");
  await s3.delete("a");
  const upload = await s3.beginUpload("a");
  await upload.putPart({ index: 0, position: 0, bytes });
  await upload.complete();
});

test("throttling is retried for a limited time, and an outage fails at once", async () => {
  for (const [code, callTimeoutMs, min, max] of [
    ["SlowDown", undefined, 24_000, 30_000],
    ["SlowDown", 2000, 500, 2000],
    ["ServiceUnavailable", undefined, 100, 200],
  ] as const) {
    const clock = new InstantClock();
    using s3 = await mock((_, response) => fail(response, 503, code), { clock, callTimeoutMs });
    assert.match((await rejection(s3.delete("a"))).message, code);
    assert.ok(clock.elapsedMs >= min && clock.elapsedMs <= max, `${code}: ${clock.elapsedMs} ms`);
  }
});

test("a completion may be silent for longer than other requests", async () => {
  const completions: ServerResponse[] = [];
  const received = Promise.withResolvers<void>();
  let deletes = 0;
  const handle: Handler = ({ method, url }, response) => {
    if (url?.includes("uploadId")) received.resolve(void completions.push(response));
    else if (method !== "DELETE" || ++deletes > 1) response.end(UPLOAD);
  };
  using s3 = await mock(handle, { stallMs: 500 });
  const completed = (await s3.beginUpload("a")).complete();
  await received.promise;
  // Its first attempt times out.
  await s3.delete("a");
  for (const response of completions) response.end(UPLOAD);
  await completed;
  assert.is(completions.length, 1);
});

test("an attempt ends at the configured timeout", async () => {
  using s3 = await mock(() => undefined, { attemptTimeoutMs: 10 });
  assert.match((await rejection(s3.delete("a"))).message, "10 ms");
});

test.run();
