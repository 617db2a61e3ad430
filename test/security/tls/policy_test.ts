// One table of TLS cases for every server of a real node, with the native engine on and off.
// Runs in test:full.

import { readdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import tls, { type ConnectionOptions } from "node:tls";
import { connect } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster, type TestCluster } from "../../harness/cluster.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePorts } from "../../harness/ports.ts";
import { eventually, until } from "../../harness/wait.ts";
import { TestCertificate } from "./pki.ts";

const root = new TestCertificate("Root CA");
/** The truststore has this CA, a renewed one of the same name, and an expired one. */
const issuing = new TestCertificate("Issuing CA", root);
const renewed = new TestCertificate("Issuing CA", root);
const expired = new TestCertificate("Expired CA", undefined, -1);
const issue = (name: string, ca = issuing, days = 90) => new TestCertificate(name, ca, days);
const [team, revokedCa, leavingCa] = [issue("Team CA"), issue("Revoked CA"), issue("Leaving CA")];
const [own, valid, revoked, leaving] = [issue("node"), issue("a"), issue("b"), issue("leaving")];
const [revokedByTeam, orphan] = [issue("c", team), issue("d", revokedCa)];
const as = ({ key, chain }: TestCertificate): ConnectionOptions => ({ key, cert: chain });
const crls = (...more: TestCertificate[]): string =>
  issuing.crl(revoked, revokedCa, ...more) + team.crl(revokedByTeam);

const SERVED = /^served$/;
const REVOKED = /alert certificate revoked/;
const CASES: readonly (readonly [string, ConnectionOptions, RegExp])[] = [
  ["a certificate of the issuing CA", as(valid), SERVED],
  ["one of the renewed CA", as(issue("j", renewed)), SERVED],
  ["one of an expired trusted CA", as(issue("k", expired)), SERVED],
  ["one of an intermediate", as(issue("e", team)), SERVED],
  ["one of another CA of the root", as(issue("f", issue("Other CA", root))), /alert.*unknown/],
  ["an expired one", as(issue("g", issuing, -1)), /alert certificate expired/],
  [
    "one of an expired CA",
    as(issue("h", issue("Old CA", issuing, -1))),
    /alert certificate expired/,
  ],
  ["a revoked one", as(revoked), REVOKED],
  ["one that an intermediate has revoked", as(revokedByTeam), REVOKED],
  ["one of a revoked CA", as(orphan), REVOKED],
  [
    "the same in an unordered chain",
    {
      key: orphan.key,
      cert: orphan.pem + issue("Revoked CA", issuing, -1).pem + team.pem + revokedCa.pem,
    },
    REVOKED,
  ],
  ["no certificate", {}, /alert (certificate required|handshake failure)/],
];
const VERSIONS = ["TLSv1.2", "TLSv1.3"] as const;
const API_VERSIONS = Buffer.from("0000000a00120000000000010000", "hex");
const GET = "GET /subjects HTTP/1.1\r\nHost: localhost\r\n\r\n";

interface Server {
  readonly name: string;
  readonly port: number;
}

/** Sends one request, and leaves the connection open. */
async function call({ name, port }: Server, options: ConnectionOptions) {
  const stream = tls.connect({ host: "127.0.0.1", port, ca: root.pem, ...options });
  let session: Buffer | undefined;
  stream.on("session", (one) => (session = one));
  stream.once("secureConnect", () =>
    stream.write(name.startsWith("odradek.") ? GET : API_VERSIONS),
  );
  const outcome = await new Promise<string>((resolve) => {
    stream.on("data", () => resolve("served")).on("close", () => resolve("closed"));
    stream.on("error", (error) => resolve(error.message));
  });
  return { stream, outcome, session, [Symbol.dispose]: () => void stream.destroy() };
}

for (const isNative of [true, false]) {
  const test = suite(`TLS policy, native engine ${isNative ? "on" : "off"}`);
  let nodes: TestCluster;
  let folder: string;
  let servers: Server[];
  const put = async (name: string, text: string): Promise<string> => {
    await writeFile(join(folder, "new"), text);
    await rename(join(folder, "new"), join(folder, name));
    return join(folder, name);
  };

  test.before(async () => {
    folder = await temporaryFolder("tls-policy");
    const port = await freePorts(4);
    const names = [
      "SSL",
      "CONTROLLER",
      "odradek.schema.registry.listener",
      "odradek.console.listener",
    ];
    servers = names.map((name, i) => ({ name, port: port + i }));
    const config = [
      `listeners=SSL://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 1}`,
      `advertised.listeners=SSL://127.0.0.1:${port}`,
      `controller.quorum.voters=1@127.0.0.1:${port + 1}`,
      ...[
        "listener.security.protocol.map=SSL:SSL,CONTROLLER:SSL",
        "inter.broker.listener.name=SSL",
      ],
      ...servers.slice(2).map((one) => `${one.name}=127.0.0.1:${one.port}`),
      `ssl.keystore.location=${await put("keystore", own.key + own.chain)}`,
      `ssl.truststore.location=${await put("truststore", issuing.pem + renewed.pem + expired.pem)}`,
      `odradek.ssl.crl.location=${await put("crl", crls())}`,
      ...["ssl.client.auth=required", `odradek.ssl.native.enable=${isNative}`],
      ...["odradek.reactors=3", "odradek.reactor.balancing.enable=false"],
      `odradek.audit.log.dir=${folder}/audit`,
    ];
    nodes = await startCluster({ nodes: 1, config });
  });
  test.after(async () => {
    await nodes?.[Symbol.asyncDispose]();
    await removeFolder(folder);
  });

  for (const [title, options, expected] of CASES) {
    test(`every server treats ${title} alike`, async () => {
      for (const server of servers) {
        for (const maxVersion of VERSIONS) {
          using result = await call(server, { ...options, maxVersion });
          assert.match(result.outcome, expected, `${server.name} ${maxVersion}: ${result.outcome}`);
        }
      }
    });
  }

  test("the setting selects the implementation, as the alert for an unknown CA shows", async () => {
    using result = await call(servers[0] as Server, as(issue("i", root)));
    assert.match(result.outcome, isNative ? "unknown ca" : "certificate unknown");
  });

  test("every server logs and audits a rejected certificate", async () => {
    await eventually(async () => {
      const [file = ""] = await readdir(join(folder, "audit"));
      const events = (await readFile(join(folder, "audit", file), "utf8")).split("\n");
      for (const { name } of servers) {
        assert.match(nodes.outputOf(1), new RegExp(`on ${name}: .*certificate is not trusted`));
        assert.ok(
          events.some((one) => one.includes(`"listener":"${name}"`) && one.includes("failure")),
          name,
        );
      }
    });
  });

  test("no server resumes a session, and each uses its own cipher order", async () => {
    const ciphers = "TLS_AES_128_GCM_SHA256:ECDHE-ECDSA-AES128-SHA:ECDHE-ECDSA-AES128-GCM-SHA256";
    for (const server of servers) {
      for (const maxVersion of VERSIONS) {
        const options = { ...as(valid), ciphers, maxVersion };
        using first = await call(server, options);
        assert.match(first.stream.getCipher().name, "GCM");
        // Each reactor would have its own ticket key.
        for (let i = 0; i < 6; i++) {
          using next = await call(server, { ...options, session: first.session });
          assert.equal([next.outcome, next.stream.isSessionReused()], ["served", false]);
        }
      }
    }
  });

  test("a revocation closes exactly its open connections, also those that have moved", async () => {
    using all = new DisposableStack();
    const open = (one: TestCertificate) =>
      Promise.all(servers.map(async (server) => all.use(await call(server, as(one)))));
    const doomed = [...(await open(leaving)), ...(await open(issue("j", leavingCa)))];
    const kept = await open(valid);
    assert.ok([...doomed, ...kept].every(({ outcome }) => outcome === "served"));
    const options = { tls: { ca: root.pem, key: leaving.key, cert: leaving.chain } };
    const clients = Array.from({ length: 8 }, () =>
      all.adopt(connect(`127.0.0.1:${servers[0]?.port}`, options), (one) => one.destroy()),
    );
    await clients[0]?.admin.createTopics([{ name: "t", partitions: 1 }]);
    const producers = clients.map((one) => one.producer({ deliveryTimeoutMs: 5000 }));
    const sendAll = () => producers.map((one) => one.send({ topic: "t", value: "v" }));
    // The connections move to the reactor of the partition.
    for (let i = 0; i < 40; i++) await Promise.all(sendAll());
    await put("crl", crls(leaving, leavingCa));
    await until(() => doomed.every(({ stream }) => stream.destroyed));
    await until(async () =>
      (await Promise.allSettled(sendAll())).every(({ status }) => status === "rejected"),
    );
    assert.ok(kept.every(({ stream }) => !stream.destroyed));
    assert.match(nodes.outputOf(1), /Closing the TLS connection of CN=.*is revoked \(serial/);
  });

  test.run();
}
