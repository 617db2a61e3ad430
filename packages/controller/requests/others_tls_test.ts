// What the active controller does with TLS settings of nodes that cannot validate them.

import { nodeId } from "@odradek/base";
import { type ClusterImage, CONFIG_RESOURCE, EMPTY_IMAGE } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NoAnswer } from "../quorum/replicas.ts";
import { withOthersTlsCheck } from "./others_tls.ts";

const test = suite("requests/others_tls");

const [SET, DELETE] = [0, 1];
const IMAGE = {
  ...EMPTY_IMAGE,
  controllers: new Map([[2, {}]]),
  brokers: new Map([3, 4].map((id) => [id, { isFenced: id === 4 }])),
} as unknown as ClusterImage;

async function errorFor(id: number, configOperation: number, isStrict = true): Promise<string> {
  const configs = [{ name: "listener.name.a.ssl.keystore.location", value: "/a", configOperation }];
  const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: `${id}`, configs };
  const relay = () => Promise.reject(new NoAnswer("it is down", { isGone: true }));
  const config = configOf({ "odradek.ssl.strict.reload": `${isStrict}` });
  const command = { resources: [resource], isReplacement: false, validateOnly: false };
  const { refusalOf } = await withOthersTlsCheck(
    { ...command, refusalOf: () => undefined },
    { nodeId: nodeId(1), config, replicas: { relay } },
    IMAGE,
  );
  return refusalOf(resource)?.message ?? "";
}

test("a value for an unreachable controller or a running broker is rejected", async () => {
  assert.match(await errorFor(2, SET), "it is down; retry when it is reachable");
  assert.match(await errorFor(3, SET), "send the request to the brokers");
});

test("deletions, fenced brokers and the override need no validation", async () => {
  for (const id of [2, 3]) {
    assert.is(await errorFor(id, DELETE), "");
    assert.is(await errorFor(id, SET, false), "");
  }
  assert.is(await errorFor(4, SET), "");
});

test.run();
