// Secrets by the API server, which a server of this test stands in for.

import { readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { resourceProvider } from "@odradek/base/texts/resources";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readResources } from "./kubernetes.ts";

const test = suite("flags/kubernetes");

const STORES = fileURLToPath(new URL("../../network/testdata/tls/", import.meta.url));
const PATH = "/api/v1/namespaces/here";

const ANSWERS: Readonly<Record<string, readonly [status: number, body: unknown]>> = {
  [`${PATH}/secrets/full`]: [200, { data: { "a.crt": btoa("one\n"), password: btoa("pass") } }],
  [`${PATH}/secrets/mixed`]: [200, { data: { latin1: btoa("Müller"), ascii: btoa("a") } }],
  [`${PATH}/secrets/empty`]: [200, {}],
  [`${PATH}/secrets/guarded`]: [403, {}],
  [`${PATH}/configmaps/open`]: [200, { data: { zone: "a" } }],
};

/** What is found under a path, and how often the server was asked. */
async function read(
  names: readonly (readonly ["secrets" | "configmaps", string])[],
  { token = "token", authority = "ca.pem" } = {},
) {
  const asked: string[] = [];
  const pem = await readFile(join(STORES, "server.pem"));
  const server = createServer({ key: pem, cert: pem }, ({ url = "", headers }, response) => {
    asked.push(url);
    const isKnown = headers.authorization === "Bearer token";
    // The first time it is not ready.
    const isFirst = asked.filter((one) => one === url).length === 1;
    const [status, body] = !isKnown
      ? [401, {}]
      : isFirst && url.endsWith("/open")
        ? [503, {}]
        : (ANSWERS[url] ?? [404, {}]);
    response.writeHead(status).end(JSON.stringify(body));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  try {
    return await inTemporaryDirectory(async (folder) => {
      const path = join(folder, "token");
      await writeFile(path, `${token}\n`);
      const resources = names.map(([kind, path]) => ({ kind, path }));
      const readResource = await readResources(resources, {
        KUBERNETES_SERVICE_HOST: "127.0.0.1",
        KUBERNETES_SERVICE_PORT: String((server.address() as AddressInfo).port),
        KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN: path,
        KUBERNETES_CERTS_CA_FILE: join(STORES, authority),
      });
      const held = resources.map((one) => {
        const found = readResource(one);
        return "data" in found ? Object.fromEntries(found.data) : found.problem;
      });
      return { held, asked };
    });
  } finally {
    server.closeAllConnections();
    server.close();
  }
}

test("readResources asks for each resource once", async () => {
  const full = ["secrets", "here/full"] as const;
  const { held, asked } = await read([full, full, ["secrets", "here/empty"]]);
  const texts = { "a.crt": "one\n", "password": "pass" };
  assert.equal(held, [texts, texts, {}]);
  assert.equal(asked.sort(), [`${PATH}/secrets/empty`, `${PATH}/secrets/full`]);
});

test("readResources asks again while the API server is not ready", async () => {
  const { held, asked } = await read([["configmaps", "here/open"]]);
  assert.equal(held, [{ zone: "a" }]);
  assert.is(asked.length, 2);
});

test("readResources says why there is nothing", async () => {
  const { held } = await read([
    ["secrets", "here/guarded"],
    ["secrets", "here/none"],
  ]);
  assert.match(
    String(held[0]),
    "service account is not authorized to get it from secrets (HTTP 403)",
  );
  assert.is(held[1], "none not found in the secrets of namespace here");
  const [stranger] = (await read([["secrets", "here/full"]], { token: "other" })).held;
  assert.match(String(stranger), "HTTP 401");
  const outside = await readResources([{ kind: "secrets", path: "a/b" }], {});
  assert.match(
    JSON.stringify(outside({ kind: "secrets", path: "a/b" })),
    "not running in a Kubernetes pod",
  );
});

test("only the keys of a secret that are not text are rejected", async () => {
  const [values] = (await read([["secrets", "here/mixed"]])).held;
  const data = new Map(Object.entries(values as Record<string, string | undefined>));
  const provider = resourceProvider("secrets", () => ({ data }));
  assert.equal(provider("here/mixed", "ascii"), { value: "a" });
  assert.match(JSON.stringify(provider("here/mixed", "latin1")), "its key latin1 is not text");
});

test.run();
