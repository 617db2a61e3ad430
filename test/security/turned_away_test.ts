// A node whose password or certificate the others refuse says which setting to correct.
// Runs in test:full.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../harness/cluster.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { until } from "../harness/wait.ts";

const test = suite("a node that is turned away");

const file = (name: string): string =>
  fileURLToPath(new URL(`../../packages/network/testdata/tls/${name}`, import.meta.url));
const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const JAAS = "listener.name.controller.plain.sasl.jaas.config";
const FOLDER = await temporaryFolder("authorities");
/** The certificates of two authorities. */
const BOTH = join(FOLDER, "both.pem");

test.before(async () => {
  const authorities = ["ca.pem", "stranger.pem"].map((name) => readFile(file(name), "utf8"));
  await writeFile(BOTH, (await Promise.all(authorities)).join("\n"));
});

test.after(() => removeFolder(FOLDER));

const jaas = (password: string): string =>
  `${JAAS}=${PLAIN} username="node" password="${password}" user_node="${password}";`;

for (const { what, protocol, settings, before, after, setting } of [
  {
    what: "password",
    protocol: "SASL_PLAINTEXT",
    settings: ["sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.controller.protocol=PLAIN"],
    before: [jaas("old")],
    after: [jaas("new")],
    setting: JAAS,
  },
  {
    what: "certificate",
    protocol: "SSL",
    settings: ["ssl.client.auth=required", "ssl.endpoint.identification.algorithm="],
    before: [`ssl.keystore.location=${file("server.pem")}`, `ssl.truststore.location=${BOTH}`],
    // By an authority that the third node trusts, too, and that has not signed its certificate.
    after: [
      `ssl.keystore.location=${file("mallory.pem")}`,
      `ssl.truststore.location=${file("stranger.pem")}`,
    ],
    setting: "ssl.keystore.location",
  },
]) {
  test(`It names the setting with its ${what}`, async () => {
    let own: readonly string[] = before;
    const map = `listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:${protocol}`;
    await using nodes = await startCluster({
      config: [map, ...settings],
      configOf: () => own,
    });
    await Promise.all([nodes.kill(1), nodes.kill(2)]);
    own = after;
    await Promise.all([nodes.start(1), nodes.start(2)]);
    const line = /Cannot authenticate with controller \S+: .*\. Correct ([^;]+);/g;
    const told = () => [...nodes.outputOf(3).matchAll(line)].map(([, name]) => name);
    await until(() => told().length > 0);
    assert.equal([...new Set(told())], [setting], nodes.outputOf(3));
  });
}

test.run();
