// CRL files in every condition, and the connections that a node opens.

import { X509Certificate } from "node:crypto";
import { type Socket, systemClock, systemRandom } from "@odradek/base";
import { tlsToNodes } from "@odradek/network/outgoing/tls_to_nodes";
import { acceptTls, LiveMaterial } from "@odradek/network/security/tls/mod";
import { pemOf } from "@odradek/network/security/tls/stores/store";
import { tlsSettings } from "@odradek/network/testing/tls_files";
import pino from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { DAY_MS, TestCertificate } from "./pki.ts";
import { current, withEachTls } from "./transports.ts";

const test = suite("CRLs");
const [root, other] = [new TestCertificate("Root CA"), new TestCertificate("Other CA")];
const team = new TestCertificate("Team CA", root);
const [own, ann] = [new TestCertificate("node", team), new TestCertificate("ann", root)];
const bob = new TestCertificate("bob", other);

type Contents = Record<string, string | Uint8Array | Promise<string> | undefined>;

async function load(initial: Contents, more: Parameters<typeof tlsSettings>[0] = {}) {
  const contents: Contents = {
    keystore: own.key + own.chain,
    truststore: root.pem + other.pem,
    ...initial,
  };
  const state = { version: 0, nowMs: Date.now(), isFlagged: false, log: "" };
  const crl = { location: "crl", key: "odradek.ssl.crl.location" };
  const settings = { ...tlsSettings({ crl, ...more }), checksHost: true };
  const ports = {
    config: () => settings,
    files: {
      async readWhole(path: string) {
        const content = await contents[path];
        return content === undefined ? undefined : Buffer.from(content);
      },
      modifiedMs: () => state.version,
    },
    logger: pino({}, { write: (line) => void (state.log += `${JSON.parse(line).msg}\n`) }),
    clock: { ...systemClock, now: () => state.nowMs },
    random: systemRandom,
  };
  const live = await LiveMaterial.load({
    ...{ ...ports, listener: "SSL", settings: ports.config, readMsMax: 10 },
    report: ({ hasReloadFailed }) => (state.isFlagged = hasReloadFailed),
  });
  await live.poll();
  const route = { ...ports, transport: current.transport, tls: { material: async () => live } };
  return {
    state,
    connector: (forUsers?: { sendsCertificate: boolean }) =>
      tlsToNodes("SSL", ports.config, { ...route, forUsers }),
    /** Returns the revoked users, and "flagged" if the metric is set. */
    async write(changes: Contents): Promise<string> {
      Object.assign(contents, changes);
      state.version++;
      await live.poll();
      const { revocations } = await live.newest();
      const revoked = Object.entries({ ann, bob }).filter(([, { pem }]) =>
        revocations?.find(revocations.idsOf(new X509Certificate(pem))),
      );
      return [...revoked.map(([name]) => name), ...(state.isFlagged ? ["flagged"] : [])].join();
    },
  };
}

const errorOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(() => "no error", String);

test("a file has several CRLs in PEM or DER, and a newer one releases a certificate", async () => {
  const { write } = await load({ crl: `# Root\n${root.crl(ann, bob)}${other.crl()}` });
  assert.is(await write({}), "ann");
  assert.is(await write({ crl: Buffer.concat([root.derCrl([]), other.derCrl([bob])]) }), "bob");
});

test("an unusable file prevents the start, and keeps the previous CRLs on a reload", async () => {
  const der = root.derCrl([ann]);
  const serialAt = der.indexOf(Buffer.of(2, 10, 0, 0x80)) + 3;
  const { write } = await load({ crl: der });
  for (const [crl, expected] of [
    [undefined, "no such file"],
    ["", "has no CRL"],
    ["<html>502</html>", "has no CRL"],
    [root.pem, "has no CRL"],
    [new X509Certificate(root.pem).raw, "is damaged"],
    [der.subarray(0, -1), "truncated"],
    [der.with(serialAt, 0x81), "invalid signature"],
    [new TestCertificate("Root CA").crl(), "invalid signature"],
    [other.crl() + root.crl().slice(0, 99), "no END line"],
    [other.crl() + root.crl().slice(9), "outside of its PEM blocks"],
    [Buffer.concat([Buffer.from(other.crl()), der]), "outside of its PEM blocks"],
    [root.derCrl([], { isDelta: true }), "not delta"],
  ] as const) {
    assert.match(await errorOf(load({ crl })), new RegExp(`crl.location="crl": .*${expected}`));
    assert.is(await write({ crl }), "ann,flagged");
    assert.is(await write({ crl: der }), "ann");
  }
});

test("an incomplete or older file adds its revocations and removes none", async () => {
  const { write, state } = await load({ crl: root.crl(ann) });
  assert.match(state.log, 'revocation is not checked for "CN=Other CA"');
  assert.is(await write({ crl: root.derCrl([], { ageDays: 2 }) }), "ann,flagged");
  assert.is(await write({ crl: other.crl(bob) }), "ann,bob,flagged");
  assert.is(await write({ crl: root.crl(ann) + other.crl(bob), truststore: root.pem }), "ann,bob");
  assert.is(await write({ crl: root.crl(ann) }), "ann", "the CRL of a removed CA may go");
});

test("an expired CRL still applies, and is reported", async () => {
  const { write, state } = await load({ crl: root.derCrl([ann], { ageDays: 6 }) });
  state.nowMs += 2 * DAY_MS;
  assert.is(await write({}), "ann,flagged");
  assert.match(state.log, 'the CRL of "CN=Root CA" expired on');
  assert.is(await write({ crl: root.crl(ann) }), "ann");
});

test("an unusable keystore does not hold back a revocation", async () => {
  const { write } = await load({ crl: root.crl() });
  assert.is(await write({ crl: root.crl(ann), keystore: "" }), "ann,flagged");
});

test("a CRL in the truststore causes a warning", async () => {
  const { state } = await load({ truststore: root.pem + root.crl(ann) }, { crl: undefined });
  assert.match(state.log, "has no effect; set odradek.ssl.crl.location");
});

test("files without a final line break can be concatenated", async () => {
  const { write } = await load({ crl: root.crl(ann).trim() + other.crl(bob).trim() });
  assert.is(await write({}), "ann,bob");
});

test("the CRL of a new CA with the same name does not replace that of the old one", async () => {
  const next = new TestCertificate("Root CA");
  const truststore = root.pem + next.pem;
  const { write, state } = await load({ crl: root.crl(ann), truststore });
  assert.is(await write({ crl: next.crl() }), "ann,flagged");
  assert.match(state.log, 'revocation is not checked for "CN=Root CA"');
  assert.is(await write({ truststore: next.pem, keystore: own.key + own.pem }), "");
});

test("a revoked keystore is reported, and does not replace a valid one", async () => {
  const renewed = new TestCertificate("node", team);
  const { write, state } = await load({ crl: team.crl(own) });
  assert.is(await write({}), "flagged");
  assert.is(await write({ keystore: renewed.key + renewed.chain }), "");
  assert.is(await write({ keystore: own.key + own.chain }), "flagged");
  assert.match(state.log, /keeps old TLS material.*it is revoked/);
});

test("a read that hangs fails the reload, and is not repeated until it returns", async () => {
  const { write, state } = await load({ crl: root.crl(ann) });
  const read = Promise.withResolvers<string>();
  assert.is(await write({ crl: read.promise }), "ann,flagged");
  assert.match(state.log, "check its file system");
  assert.is(await write({ crl: root.crl(ann) + other.crl(bob) }), "ann,flagged");
  read.resolve("");
  assert.is(await write({}), "ann,bob");
});

test("the event loop runs while a large CRL is parsed", async () => {
  const { write } = await load({ crl: root.crl() });
  const crl = pemOf("X509 CRL", root.derCrl([ann], { padding: 80_000 }));
  let turns = 0;
  let next = setImmediate(function count() {
    turns++;
    next = setImmediate(count);
  });
  assert.is(await write({ crl }).finally(() => clearImmediate(next)), "ann");
  assert.ok(turns >= 50, `${turns} turns`);
});

async function serve(key: string, certificates: string) {
  const material = { key, certificates, trusted: root.pem, protocols: ["TLSv1.3"], ciphers: [] };
  const accepted: Promise<Socket | undefined>[] = [];
  const { address, close } = await current.transport.listen(
    { host: "127.0.0.1", port: 0 },
    (socket) => {
      accepted.push(
        acceptTls(socket, { ...material, clientAuth: "requested" }).catch(() => undefined),
      );
    },
  );
  const dispose = async (): Promise<void> => {
    for (const socket of accepted) (await socket)?.destroy();
    await close();
  };
  return { address, accepted, [Symbol.asyncDispose]: dispose };
}

withEachTls(test)("a node leaves a server whose certificate or CA is revoked", async () => {
  const peer = new TestCertificate("peer", team);
  for (const [crl, sent, truststore] of [
    [team.crl(peer), peer.chain, root.pem],
    [root.crl(team), peer.chain, root.pem],
    [root.crl(team), peer.pem, team.pem],
  ] as const) {
    await using server = await serve(peer.key, sent);
    const { write, connector } = await load({ crl: other.crl(), truststore });
    const socket = await connector().connect(server.address);
    assert.ok(socket.isOpen);
    await write({ crl });
    assert.not.ok(socket.isOpen);
    assert.match(
      await errorOf(connector().connect(server.address)),
      "server's certificate is revoked",
    );
  }
});

withEachTls(test)("a revoked cross-certificate matters only if the chain needs it", async () => {
  const cross = new TestCertificate(other, root);
  await using server = await serve(bob.key, bob.pem + cross.pem);
  const { write, connector } = await load({ crl: root.crl(cross) });
  (await connector().connect(server.address)).destroy();
  await write({ truststore: root.pem });
  assert.match(await errorOf(connector().connect(server.address)), "is revoked");
});

test("only connections for users trust the listener's own chain", async () => {
  const peer = new TestCertificate("peer", team);
  await using server = await serve(peer.key, peer.chain);
  await using stranger = await serve(ann.key, ann.chain);
  for (const more of [{}, { trustStore: undefined, clientAuth: "none" } as const]) {
    const { connector } = await load({ truststore: other.pem }, { ...more, crl: undefined });
    const forUsers = connector({ sendsCertificate: false });
    const socket = await forUsers.connect(server.address);
    const accepted = await server.accepted.at(-1);
    assert.ok(accepted !== undefined && accepted.certificate === undefined);
    socket.destroy();
    assert.match(await errorOf(connector().connect(server.address)), "not trusted");
    assert.match(await errorOf(forUsers.connect(stranger.address)), "ssl.truststore.location");
  }
});

test.run();
