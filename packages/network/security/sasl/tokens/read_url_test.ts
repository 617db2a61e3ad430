// Texts behind URLs: what is there, and what is not taken.

import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Files } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readUrl } from "./read_url.ts";

const test = suite("readUrl");

const files = {
  readWhole: (path: string) =>
    Promise.resolve(path === "/a b" ? new TextEncoder().encode("from a file") : undefined),
} as unknown as Files;

const server = createServer(({ url }, response) => {
  if (url === "/keys") response.end("from the provider");
  else if (url === "/moved") response.writeHead(302, { location: "/keys" }).end();
  else if (url === "/long") response.end("x".repeat(2_000_000));
  else response.writeHead(404).end("nothing");
});
test.before(() => new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve)));
test.after(() => void server.close());

test("readUrl reads files and answers", async () => {
  const { port } = server.address() as AddressInfo;
  assert.is(await readUrl(`http://127.0.0.1:${port}/keys`, files), "from the provider");
  assert.is(await readUrl("file:///a%20b", files), "from a file");
});

test("readUrl follows no redirect, and takes no errors or endless texts", async () => {
  const { port } = server.address() as AddressInfo;
  const table: [url: string, why: RegExp][] = [
    [`http://127.0.0.1:${port}/moved`, /cannot fetch .*: .*redirect/],
    [`http://127.0.0.1:${port}/long`, /too large/],
    [`http://127.0.0.1:${port}/other`, /status 404/],
    ["file:///missing", /\/missing does not exist/],
  ];
  for (const [url, why] of table) {
    const error = await readUrl(url, files).catch((thrown: Error) => thrown);
    assert.match(error instanceof Error ? error.message : "it was read", why);
  }
});

test.run();
