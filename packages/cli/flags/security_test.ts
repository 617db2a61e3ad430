// Warnings about the certificate of a command.

import { pemOf } from "@odradek/network/testing/tls_files";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { securityOf } from "./security.ts";

const test = suite("flags/security");

async function warningsOf(name: string): Promise<string> {
  const [key = "", chain = ""] = pemOf(name).split(/(?=-----BEGIN CERTIFICATE)/);
  const properties = new Map([
    ["security.protocol", "SSL"],
    ["ssl.keystore.type", "PEM"],
    ["ssl.keystore.key", key],
    ["ssl.keystore.certificate.chain", chain],
  ]);
  const terminal = new MemoryTerminal();
  await securityOf(properties, terminal);
  return terminal.remarks.join("\n");
}

test("a client certificate that brokers would reject gets a warning with the cause", async () => {
  assert.match(await warningsOf("expired"), '"CN=node" expired on 2021-01-01');
  assert.match(await warningsOf("server_only"), "lacks the extended key usage clientAuth");
  assert.is(await warningsOf("client_only"), "");
  assert.is(await warningsOf("old"), "");
});

test.run();
