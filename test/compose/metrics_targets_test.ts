// Each target of Prometheus serves metrics on its container's address, with the settings that the
// Compose files and the image give it.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../harness/folders.ts";
import { type ComposeFile, readSecuredCompose, readYaml } from "./secured_services.ts";

interface Prometheus {
  readonly scrape_configs: readonly { readonly static_configs: { targets: string[] }[] }[];
}

const test = suite("compose/metrics targets");

test("all targets listen on every interface, with and without security", async () => {
  const files = {
    "prometheus/prometheus.yml": await readYaml<ComposeFile>("docker-compose.yml"),
    "prometheus/prometheus.secure.yml": await readSecuredCompose(),
  };
  for (const [path, { services }] of Object.entries(files)) {
    const [job] = (await readYaml<Prometheus>(path)).scrape_configs;
    const targets = job?.static_configs.flatMap((one) => one.targets) ?? [];
    assert.is(targets.length, 6);
    for (const target of targets) {
      const [name = "", port] = target.split(":");
      const given = Object.entries(services[name]?.environment ?? {});
      const environment = Object.fromEntries(
        given.flatMap(([key, text]) => (text ? [[key, `${text}`]] : [])),
      );
      const { metricsListener } = readNodeConfig({ environment, overrides: [] }).node;
      assert.equal([metricsListener?.host, `${metricsListener?.port}`], ["", port], target);
    }
  }
});

test("so does the image without settings", async () => {
  const properties = await readFile(join(root, "docker/server.properties"), "utf8");
  const { node } = readNodeConfig({ properties, environment: {}, overrides: [] });
  assert.is(node.metricsListener?.host, "");
});

test.run();
