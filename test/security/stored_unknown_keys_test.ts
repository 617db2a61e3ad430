// Unknown `odradek.*` keys in dynamic configs: a request cannot set one, and one that the metadata
// log already has blocks nothing.

import { CONFIG_RESOURCE } from "@odradek/metadata";
import { errorName } from "@odradek/protocol/errors";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { IncrementalAlterConfigs } from "@odradek/protocol/messages/incremental_alter_configs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { House } from "../simulation/node/house.ts";
import { Client } from "./access/client.ts";

const test = suite("unknown keys in dynamic configs");

/** Release 0.5.0 accepted these for one broker and for all. */
const REMOVED = {
  "odradek.log.cache.eviction.enable": "true",
  "odradek.log.cleaner.wait.for.replicas": "false",
};
const [SET, DELETE] = [0, 1];

for (const resourceName of ["1", ""]) {
  test(`broker "${resourceName}" starts with removed keys, and can change and delete`, async () => {
    const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName };
    const house = new House({});
    const { controller } = await house.start();
    const records = Object.entries(REMOVED).map(
      ([name, value]) => ({ type: "ConfigRecord", ...resource, name, value }) as const,
    );
    await house.within(
      10_000,
      controller.decide(() => ({ records, reply: undefined })),
    );
    await house.stop();
    await house.start();

    const client = await Client.connect({ house, port: 9092 });
    const alter = async (name: string, value: string | null) => {
      const configs = [{ name, value, configOperation: value === null ? DELETE : SET }];
      const request = { resources: [{ ...resource, configs }], validateOnly: false };
      const [response] = (await client.ask(IncrementalAlterConfigs, 1, request)).responses;
      return `${errorName(response?.errorCode ?? -1)} ${response?.errorMessage ?? ""}`.trim();
    };
    // `configs --delete-config` deletes only the keys that are described.
    const described = async () => {
      const resources = [{ ...resource, configurationKeys: Object.keys(REMOVED) }];
      const { results } = await client.ask(DescribeConfigs, 4, { resources });
      return results[0]?.configs.map(({ name }) => name);
    };
    assert.equal(await described(), Object.keys(REMOVED));
    assert.is(await alter("message.max.bytes", "9000"), "NONE");
    assert.is(await alter("plugin.setting", "1"), "NONE");
    assert.is(
      await alter("odradek.scrub.intervall.ms", "5000"),
      "INVALID_CONFIG Cannot set odradek.scrub.intervall.ms: unknown key; " +
        "did you mean odradek.scrub.interval.ms?",
    );
    for (const name of Object.keys(REMOVED)) {
      assert.match(await alter(name, "other"), `INVALID_CONFIG Cannot set ${name}: unknown key`);
      assert.is(await alter(name, null), "NONE");
    }
    await house.stop();
    await house.start();
    const resources = [{ ...resource, configurationKeys: Object.keys(REMOVED) }];
    const later = await Client.connect({ house, port: 9092 });
    assert.equal((await later.ask(DescribeConfigs, 4, { resources })).results[0]?.configs, []);
    await house.stop();
  });
}

test.run();
