// Runs the recipes of docs/secure/security.md and docs/secure/tls.md as written, each in an empty
// directory.
// Runs in test:full.
// Runs nightly.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { type Block, blocksOf, prepareFolder, runBlocks } from "../harness/page_session.ts";

const test = suite("security page");

/** Asserts that the commands succeed and print what the page shows. Returns their output. */
async function runRecipe(blocks: readonly Block[]): Promise<string> {
  const folder = await temporaryFolder("security-page");
  const port = await freePorts(3);
  try {
    await prepareFolder(folder);
    const { code, output, missing } = await runBlocks(blocks, {
      folder,
      replaced: new Map([9092, 9093, 9094].map((one, i) => [`:${one}`, `:${port + i}`])),
      environment: {
        ODRADEK_BOOTSTRAP_SERVER: `localhost:${port}`,
        KAFKA_ODRADEK_METRICS_LISTENER: "",
      },
    });
    assert.is(code, 0, output);
    assert.equal(missing, [], output);
    return output;
  } finally {
    await removeFolder(folder);
  }
}

test("a secured node starts, and a SCRAM user with ACLs produces and consumes", async () => {
  await runRecipe([
    ...(await blocksOf("docs/secure/security.md", "Start a secured node")),
    ...(await blocksOf("docs/secure/security.md", "Create a user and grant ACLs")),
    // These chapters grant ACLs with the same admin.properties.
    ...(await blocksOf("docs/operate/mirroring.md", "Create a link")),
    ...(await blocksOf("docs/develop/streams.md", "Run instances")),
  ]);
});

test("the mTLS recipe admits a client with a certificate and rejects one without", async () => {
  const withoutCertificate = [
    "grep -v ssl.keystore billing.properties > anonymous.properties",
    "odradek topics --command-config anonymous.properties --list || echo rejected",
    "# rejected",
    "",
  ].join("\n");
  const output = await runRecipe([
    ...(await blocksOf("docs/secure/tls.md", "Enable mTLS (mutual TLS)")),
    { language: "sh", text: withoutCertificate },
  ]);
  assert.match(output, /TLS.* localhost:\d+.*certificate/);
});

test("a certificate that is revoked with OpenSSL is rejected by the running node", async () => {
  const shell = (...lines: string[]): Block => ({ language: "sh", text: `${lines.join("\n")}\n` });
  const [start] = await blocksOf("docs/secure/tls.md", "Enable mTLS (mutual TLS)");
  const section = await blocksOf("docs/secure/tls.md", "Revoke certificates");
  const revoke = section.find(({ language }) => language === "sh");
  assert.ok(start);
  assert.ok(revoke);
  const emptyCrl = revoke.text.replace(/.* -revoke .*\n/, "");
  const setting = "echo odradek.ssl.crl.location=crl.pem >> server.properties";
  const list = "odradek topics --command-config billing.properties --list";
  const output = await runRecipe([
    shell(start.text.replace("odradek storage format", `${emptyCrl}\n${setting}\n$&`)),
    shell("odradek certificates client --name billing > billing.properties", list),
    revoke,
    shell(`${list} || echo rejected`, "# rejected"),
  ]);
  assert.match(output, /TLS.*revoked/);
});

test.run();
