// Which TLS material a listener accepts at startup, from a changed file and from a dynamic config.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { TlsStatus } from "../../counters/thread_counters.ts";
import { pemOf, TlsFiles, tlsSettings } from "../../testing/tls_files.ts";
import { LiveMaterial } from "./live_material.ts";
import type { TlsPurpose } from "./validation/validate.ts";

const test = suite("tls/live_material");

type Settings = ReturnType<typeof tlsSettings>;
type Setup = Partial<Settings> & Partial<TlsPurpose> & { readonly nowMs?: number };

const DAY_MS = 86_400_000;
const KEY = /^.*-----END PRIVATE KEY-----\n/s;
const NAMES = ["old", "renewed", "new", "expired", "future", "old_ca", "new_ca", "both_cas"];

async function open(files: TlsFiles, { peers = "clients", nowMs, ...more }: Setup = {}) {
  const state = { config: tlsSettings(more), elapsedMs: 0, status: {} as TlsStatus };
  const live = await LiveMaterial.load({
    listener: "SSL",
    peers,
    config: () => state.config,
    settings: (config) => config,
    files,
    logger: files.logger,
    clock: { now: () => (nowMs ?? Date.now()) + state.elapsedMs, monotonic: () => state.elapsedMs },
    report: (status) => void (state.status = status),
  });
  /** The names of the test files that are in use. */
  const inUse = async (): Promise<string> => {
    const { certificates, trusted } = await live.newest();
    return [certificates, trusted]
      .map((pem) => NAMES.find((name) => pemOf(name).replace(KEY, "") === pem))
      .join(" ");
  };
  return { live, state, inUse };
}

function errorOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => "",
    (error: Error) => error.message,
  );
}

const DHE = "TLS_DHE_RSA_WITH_AES_256_GCM_SHA384";
const STARTS: readonly [keystore: string, setup: Setup, error: RegExp][] = [
  ["server_only", { peers: "brokers", clientAuth: "none" }, /^$/],
  ["server_only", { peers: "brokers" }, /does not allow client authentication/],
  ["server_only", {}, /^$/],
  ["new", { peers: "brokers" }, /does not trust its own certificate/],
  ["new", { peers: "controllers" }, /^$/],
  ["expired", { peers: "brokers" }, /"CN=node" expired on 2021-01-01T00:00:00Z/],
  ["mixed", {}, /location="keystore": the private key does not match the first certificate/],
  ["rsa_1024", {}, /location="keystore": the key is too small \(1024 bits\).*2048/],
  ["rsa", { ciphers: [DHE] }, /^$/],
  ["old", { ciphers: [DHE] }, /cannot complete a TLS handshake.*ssl\.cipher\.suites/],
  ["old", { ciphers: ["TLS_NOTHING"] }, /^Cannot use ssl\.cipher\.suites: none of TLS_NOTHING/],
  ["old", { protocols: ["TLS1.3"] }, /^Cannot use ssl\.enabled\.protocols: "TLS1\.3"/],
  ["rsa", { protocols: ["TLSv1.3"], ciphers: [DHE] }, /suites: none of .* works with TLSv1\.3/],
];

for (const [keystore, setup, error] of STARTS) {
  test(`LiveMaterial.load validates ${keystore} with ${JSON.stringify(setup)}`, async () => {
    assert.match(await errorOf(open(new TlsFiles(keystore), setup)), error);
  });
}

const REJECTED: readonly [write: Record<string, string>, setup: Setup, error: RegExp][] = [
  [{ keystore: "mixed" }, {}, /private key does not match/],
  [{ keystore: "expired" }, {}, /expired on 2021-01-01/],
  [{ keystore: "client_only" }, {}, /lacks the extended key usage serverAuth/],
  [{ keystore: "future" }, {}, /is not valid until 2110-01-01/],
  ...(["brokers", "controllers"] as const).flatMap((peers): typeof REJECTED => [
    [{ keystore: "new" }, { peers }, /does not trust its own certificate/],
    [{ truststore: "new_ca" }, { peers }, /does not trust its own certificate/],
    [{ keystore: "new", truststore: "new_ca" }, { peers }, /add the new CA to the truststores/],
  ]),
];

for (const [write, setup, error] of REJECTED) {
  test(`a reload and a check reject ${JSON.stringify({ ...write, ...setup })}`, async () => {
    const files = new TlsFiles("old");
    const { live, state, inUse } = await open(files, setup);
    files.write(write);
    assert.is(await inUse(), "old old_ca");
    assert.match(files.lines.join("\n"), error);
    assert.equal(state.status, { expiryMs: Date.UTC(2120, 0), hasReloadFailed: true });
    assert.match(await errorOf(live.check(state.config)), error);
  });
}

test("a check tries the old against the new material in both directions", async () => {
  const check = async (files: TlsFiles, write: Record<string, string>): Promise<string> => {
    const { live, state } = await open(files, { peers: "brokers", clientAuth: "none" });
    files.write(write);
    const { keyStore, trustStore } = state.config;
    const moved = {
      keyStore: keyStore && { ...keyStore, location: "keys" },
      trustStore: trustStore && { ...trustStore, location: "cas" },
    };
    return await errorOf(live.check({ ...state.config, ...moved }));
  };
  const error = /cannot connect to each other/;
  assert.match(await check(new TlsFiles("old"), { keys: "new", cas: "both_cas" }), error);
  assert.match(await check(new TlsFiles("old", "both_cas"), { keys: "new", cas: "new_ca" }), error);
  assert.is(await check(new TlsFiles("old", "both_cas"), { keys: "new", cas: "both_cas" }), "");
});

test("a CA is rotated in three steps", async () => {
  const files = new TlsFiles("old");
  const { inUse } = await open(files, { peers: "brokers" });
  files.write({ truststore: "both_cas" });
  await inUse();
  files.write({ keystore: "new" });
  assert.is(await inUse(), "new both_cas");
  files.write({ truststore: "new_ca" });
  assert.is(await inUse(), "new new_ca");
  assert.not.match(files.lines.join("\n"), /^error/m);
});

test("a thread that has missed steps of a dynamic rotation applies the last one", async () => {
  const files = new TlsFiles("old");
  const { state, inUse } = await open(files, { peers: "controllers" });
  files.write({ keys: "new", cas: "new_ca" });
  const keys = { store: "", password: "", keyPassword: "" };
  const stores = { keyStore: { location: "keys", keys }, trustStore: { location: "cas", keys } };
  state.config = tlsSettings(stores);
  assert.is(await inUse(), "new new_ca");
});

test("without strict reload both stores may change at once", async () => {
  const files = new TlsFiles("old");
  const { inUse } = await open(files, { peers: "brokers", isStrictReload: false });
  files.write({ keystore: "new", truststore: "new_ca" });
  assert.is(await inUse(), "new new_ca");
});

test("an expired certificate between nodes can be renewed", async () => {
  const files = new TlsFiles("expired");
  const { inUse } = await open(files, { peers: "controllers" });
  files.write({ keystore: "renewed" });
  assert.is(await inUse(), "renewed old_ca");
});

test("a rejected keystore does not hold back the truststore", async () => {
  const files = new TlsFiles("old", "both_cas");
  const { state, inUse } = await open(files);
  files.write({ keystore: "mixed", truststore: "old_ca" });
  assert.is(await inUse(), "old old_ca");
  assert.ok(state.status.hasReloadFailed);
});

test("an unusable stored protocol does not hold back a renewed certificate", async () => {
  const files = new TlsFiles("old");
  const { state, inUse } = await open(files);
  state.config = tlsSettings({ protocols: ["TLS1.3"] });
  files.write({ keystore: "renewed" });
  assert.is(await inUse(), "renewed old_ca");
  assert.ok(state.status.hasReloadFailed);
});

test("a failed reload is retried although the file has not changed, and logged once", async () => {
  const files = new TlsFiles("old");
  const { live, state, inUse } = await open(files);
  files.write({ keystore: "renewed" });
  files.denied.add("keystore");
  for (let i = 0; i < 10; i++, state.elapsedMs += 60_000) await live.poll();
  assert.is(await inUse(), "old old_ca");
  assert.is(files.lines.length, 1);
  files.denied.clear();
  await live.poll();
  assert.is(await inUse(), "renewed old_ca");
  assert.equal(state.status, { expiryMs: Date.UTC(2110, 0), hasReloadFailed: false });
});

const WARNINGS: readonly [keystore: string, setup: Setup, warning: RegExp][] = [
  ["old", {}, /^$/],
  ["expired", {}, /^warn Listener SSL: the certificate "CN=node" expired on 2021-01-01T00:00:00Z/],
  ["client_only", {}, /lacks the extended key usage serverAuth, so clients reject it/],
  ["future", {}, /"CN=node" is not valid until 2110-01-01T00:00:00Z/],
  ["renewed", { nowMs: Date.UTC(2110, 0) - 31 * DAY_MS }, /^$/],
  ["renewed", { nowMs: Date.UTC(2110, 0) - 29 * DAY_MS }, /"CN=node" expires on 2110-01-01/],
  ["old", { nowMs: Date.UTC(2120, 0) - DAY_MS }, /"CN=old_ca" expires on 2120-01-01/],
  ["old", { ciphers: ["TLS_AES_128_GCM_SHA256", "TLS_TYPO"] }, /are ignored: TLS_TYPO$/],
  ["new", { peers: "controllers" }, /other controllers .* cannot connect/],
];

for (const [keystore, setup, warning] of WARNINGS) {
  test(`poll logs the warnings of ${keystore} with ${JSON.stringify(setup)}`, async () => {
    const files = new TlsFiles(keystore);
    await (await open(files, setup)).live.poll();
    assert.match(files.lines.join("\n"), warning);
  });
}

test("poll repeats a warning once a day", async () => {
  const files = new TlsFiles("expired");
  const { live, state } = await open(files);
  for (; state.elapsedMs <= DAY_MS; state.elapsedMs += DAY_MS / 4) await live.poll();
  assert.is(files.lines.length, 2);
});

test.run();
