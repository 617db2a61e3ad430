// What each container of docker-compose.secure.yml can read after docker/secrets has run.

import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../harness/folders.ts";
import {
  type ComposeService,
  mountVolumes,
  readSecuredCompose,
  readYaml,
  runSecrets,
} from "./secured_services.ts";

const test = suite("docker-compose.secure.yml");

const SECRETS = "/etc/kafka/secrets";
const compose = await readSecuredCompose();
const secrets = compose.services["secrets"] as ComposeService;
const prometheus = compose.services["prometheus"] as ComposeService;
const nodes = Object.entries(compose.services).filter(
  ([, { environment }]) => environment?.["KAFKA_NODE_ID"] !== undefined,
);

const textAt = (...path: string[]): Promise<string> => readFile(join(...path), "utf8");

/** Mounts the volumes of `secrets`, with the files of 0.1.0. The content of each is its name. */
async function withReleasedVolume(folder: string): Promise<string> {
  const container = await mountVolumes("secrets", secrets, folder);
  const files = ["admin.properties", "users", "ca.pem", ...nodes.map(([name]) => `${name}.pem`)];
  for (const file of files) await writeFile(join(container, SECRETS, file), file);
  return container;
}

test("a node sees only its own key, and only a controller sees the admin's password", () =>
  inTemporaryDirectory(async (folder) => {
    await runSecrets(secrets, await withReleasedVolume(folder));
    assert.is(nodes.length, 9);
    for (const [name, service] of nodes) {
      const container = await mountVolumes(name, service, folder);
      const setting = (variable: string): string => String(service.environment?.[variable]);
      const users = setting("KAFKA_PROCESS_ROLES").includes("controller") ? ["users"] : [];
      assert.equal(
        (await readdir(join(container, SECRETS))).sort(),
        ["ca.pem", "metrics.token", `${name}.pem`, ...users].sort(),
      );
      assert.equal(service.volumes, [
        `${name}:/var/lib/kafka/data`,
        `${name}-secrets:${SECRETS}:ro`,
      ]);
      assert.is(await textAt(container, setting("KAFKA_SSL_KEYSTORE_LOCATION")), `${name}.pem`);
      const token = await textAt(container, setting("KAFKA_ODRADEK_METRICS_TOKEN_FILE"));
      assert.match(token, /^\S{40}\n$/);
    }
  }));

test("later starts keep the token, and pass on a replaced certificate", () =>
  inTemporaryDirectory(async (folder) => {
    const container = await withReleasedVolume(folder);
    await runSecrets(secrets, container);
    const token = await textAt(container, SECRETS, "metrics.token");
    await writeFile(join(container, SECRETS, "broker-1.pem"), "renewed");
    await runSecrets(secrets, container);
    assert.is(await textAt(folder, "volumes/broker-1-secrets/metrics.token"), token);
    assert.is(await textAt(folder, "volumes/broker-1-secrets/broker-1.pem"), "renewed");
  }));

test("the compose file of 0.1.0, with one volume for all nodes, works with this script", () =>
  inTemporaryDirectory(async (folder) => {
    const service = {
      command: ["/etc/kafka/docker/secrets", "broker-1"],
      volumes: [`secrets:${SECRETS}`],
    };
    const container = await mountVolumes("secrets", service, folder);
    await runSecrets(service, container);
    const files = (await readdir(join(container, SECRETS))).sort();
    assert.equal(files, ["admin.properties", "broker-1.pem", "ca.pem", "metrics.token", "users"]);
  }));

test("Prometheus has its usual configuration and the token, and no other secret", () =>
  inTemporaryDirectory(async (folder) => {
    await runSecrets(secrets, await withReleasedVolume(folder));
    const container = await mountVolumes("prometheus", prometheus, folder);
    const file = prometheus.command?.[0]?.replace("--config.file=/etc/", "") ?? "";
    const open = await readYaml<{ scrape_configs: object[] }>("prometheus/prometheus.yml");
    const authorization = { credentials_file: "/etc/odradek/metrics.token" };
    const jobs = open.scrape_configs.map((job) => ({ ...job, authorization }));
    assert.equal(await readYaml(file), { ...open, scrape_configs: jobs });
    assert.equal(await readdir(join(container, "/etc/odradek")), ["metrics.token"]);
    const token = join(container, authorization.credentials_file);
    assert.is(await textAt(token), await textAt(folder, "volumes/broker-1-secrets/metrics.token"));
    assert.is((await stat(token)).mode & 0o777, 0o644, "Prometheus runs as another user");
  }));

test("each volume of secrets is declared, and has a mount point in the image", async () => {
  const dockerfile = await textAt(root, "Dockerfile");
  const names = /for name in ([^;]+); do \\\s+mkdir -p \/etc\/kafka\/volumes/.exec(dockerfile)?.[1];
  const mountPoints = names?.split(/[\s\\]+/).map((name) => `/etc/kafka/volumes/${name}`) ?? [];
  for (const [source = "", target = ""] of (secrets.volumes ?? []).map((one) => one.split(":"))) {
    assert.ok(source in compose.volumes, source);
    assert.ok([SECRETS, ...mountPoints].includes(target), target);
  }
});

test("the console uses a SASL listener that other containers can reach", () => {
  for (const [name, { environment = {} }] of nodes) {
    if (name.startsWith("controller")) continue;
    const listener = environment["KAFKA_ODRADEK_CONSOLE_SECURITY_LISTENER"];
    assert.match(`${environment["KAFKA_ADVERTISED_LISTENERS"]}`, `${listener}://${name}:`);
    assert.match(`${environment["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"]}`, `${listener}:SASL_SSL`);
  }
});

test.run();
