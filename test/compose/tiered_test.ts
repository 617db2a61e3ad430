// Checks that docker-compose.tiered.yml gives each broker the bucket that its MinIO serves.

import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { readObjectStore } from "@odradek/metadata/configs/node/object_store";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { type ComposeFile, readYaml } from "./secured_services.ts";

test("each broker has MinIO's bucket and credentials, and MinIO publishes no port", async () => {
  const { services } = await readYaml<ComposeFile>("docker-compose.yml");
  const { minio, ...added } = (await readYaml<ComposeFile>("docker-compose.tiered.yml")).services;
  const brokers = Object.keys(services).filter((name) =>
    String(services[name]?.environment?.["KAFKA_PROCESS_ROLES"]).includes("broker"),
  );
  assert.equal(Object.keys(added), brokers);
  assert.is(minio?.ports, undefined);
  for (const name of brokers) {
    const variables = { ...services[name]?.environment, ...added[name]?.environment };
    const set = Object.entries(variables).filter(([, value]) => value !== null);
    const environment = Object.fromEntries(set.map(([key, value]) => [key, String(value)]));
    const { node, warnings } = readNodeConfig({ environment, overrides: [] });
    const store = readObjectStore(node.config);
    assert.ok(store?.kind === "s3");
    assert.equal([warnings, store.endpoint, store.isPathStyle], [[], "http://minio:9000", true]);
    assert.match(minio?.command?.[0] ?? "", `mkdir -p /data/${store.bucket} `);
    assert.equal(store.credentials, {
      accessKeyId: minio?.environment?.["MINIO_ROOT_USER"],
      secretAccessKey: minio?.environment?.["MINIO_ROOT_PASSWORD"],
    });
  }
});

test.run();
