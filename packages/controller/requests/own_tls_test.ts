// A controller validates the TLS settings that a request alters for the controller itself.

import { Fault, nodeId } from "@odradek/base";
import { CONFIG_RESOURCE, EMPTY_IMAGE } from "@odradek/metadata";
import { configOf, type ResolvedConfig } from "@odradek/metadata/configs/mod";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { withTlsCheck } from "./own_tls.ts";

const test = suite("requests/own_tls");

const APPEND = 2;
const NODE = { nodeId: nodeId(1), configImage: () => EMPTY_IMAGE };

/** The error for appending a cipher suite on node 1, where every validation fails. */
async function errorFor(resourceName: string, denial?: Refusal): Promise<string | undefined> {
  const configs = [{ name: "ssl.cipher.suites", value: "B", configOperation: APPEND }];
  const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName, configs };
  const check = (altered: ResolvedConfig): Promise<void> =>
    Promise.reject(new Fault("configuration", `Cannot use ${altered.value("ssl.cipher.suites")}`));
  const { refusalOf } = await withTlsCheck(
    { resources: [resource], isReplacement: false, validateOnly: false, refusalOf: () => denial },
    { ...NODE, config: configOf({ "ssl.cipher.suites": "A" }), tls: { check } },
  );
  return refusalOf(resource)?.message;
}

test("withTlsCheck validates the resulting settings of this node only", async () => {
  assert.is(await errorFor("1"), "Cannot use A,B");
  assert.is(await errorFor("2"), undefined);
});

test("withTlsCheck validates nothing for a client that is not authorized", async () => {
  assert.is(await errorFor("1", new Refusal("CLUSTER_AUTHORIZATION_FAILED", "denied")), "denied");
});

test("withTlsCheck validates what a reference stands for", async () => {
  const [name, value] = ["listener.name.a.ssl.truststore.certificates", "${file:/a:b}"];
  const lookUp = () => Promise.resolve(new Map([[value, { value: "damaged" }]]));
  const config = configOf({ "config.providers": "file" });
  Object.defineProperty(config, "lookUp", { value: lookUp });
  const configs = [{ name, value, configOperation: 0 }];
  const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: "1", configs };
  const check = (altered: ResolvedConfig): Promise<void> =>
    Promise.reject(new Fault("configuration", `It is ${altered.read(name).value}`));
  const command = { resources: [resource], isReplacement: false, validateOnly: false };
  const { refusalOf } = await withTlsCheck(
    { ...command, refusalOf: () => undefined },
    { ...NODE, config, tls: { check } },
  );
  assert.is(refusalOf(resource)?.message, "It is damaged");
});

test.run();
