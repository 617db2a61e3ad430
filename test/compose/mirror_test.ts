// Checks that the clusters of docker-compose.mirror.yml are each other's source.

import { addressText } from "@odradek/base";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { type ComposeFile, readYaml } from "./secured_services.ts";

test("each cluster has a link to the address that the other advertises", async () => {
  const { services } = await readYaml<ComposeFile>("docker-compose.mirror.yml");
  const nodeOf = (name: string) => {
    const variables = Object.entries(services[name]?.environment ?? {});
    const environment = Object.fromEntries(variables.map(([key, value]) => [key, String(value)]));
    const { node, warnings } = readNodeConfig({ environment, overrides: [] });
    assert.equal(warnings, []);
    return node;
  };
  for (const { config, clusterId } of Object.keys(services).map(nodeOf)) {
    const [link = ""] = config.value("odradek.mirror.links");
    const source = nodeOf(link);
    const { text } = config.read(`odradek.mirror.${link}.bootstrap.servers`);
    assert.is(text, source.advertised.map(addressText)[0]);
    assert.is.not(clusterId, source.clusterId);
  }
});

test.run();
