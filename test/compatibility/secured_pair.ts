// A node and the Apache Kafka beside it, both with the reference's listeners for logins, its users
// and its certificates.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { spawnSync } from "node:child_process";
import { Admin, connect } from "@odradek/client";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";
import { scriptsFor } from "../kafka/launcher.ts";
import { startKafka } from "./kafka_beside.ts";

export interface SecuredPair extends AsyncDisposable {
  readonly ours: string;
  readonly theirs: string;
  readonly flags: readonly string[];
}

/** So much above the port of the open listener. */
const LISTENERS = { PLAINTEXT: 0, CONTROLLER: 10, SASL_PLAINTEXT: 20, SSL: 30, SASL_SSL: 40 };
const USERS = { admin: "adm", alice: "al", bob: "bo" };
/** The level of Kafka 4.4, whose ACLs support networks. */
const METADATA_VERSION = 33;

export async function startSecuredPair(peers: string): Promise<SecuredPair> {
  const told = spawnSync(join(peers, "compare"), ["--secure", "--settings"], { encoding: "utf8" });
  const all = told.stdout.split("\n").filter((line) => /^[a-z]/.test(line));
  // What is for logins the script adds by itself.
  const general = all.slice(
    0,
    all.findIndex((line) => line.startsWith("listener.security")),
  );
  const kafka = await startKafka(scriptsFor(peers), { settings: general, isSecure: true });
  const tls = join(kafka.folder, "tls");
  const folder = await temporaryFolder("secured");
  const users = join(folder, "users");
  await writeFile(
    users,
    Object.entries(USERS)
      .flatMap(([name, password]) =>
        ["SCRAM-SHA-256", "SCRAM-SHA-512"].map(
          (one) => `${one}=[name=${name},password=${password}]\n`,
        ),
      )
      .join(""),
  );
  const port = await freePort();
  const listeners = Object.entries(LISTENERS).map(
    ([name, above]) => `${name}://127.0.0.1:${port + above}`,
  );
  const node = await startProcess({
    port,
    dataDir: join(folder, "data"),
    overrides: [
      ...all.map((line) => line.replace("=TLS/", `=${tls}/`)),
      `listeners=${listeners.join()}`,
      `odradek.format.scram.file=${users}`,
    ],
  });
  await upgrade(node.address);
  return {
    ours: node.address,
    theirs: kafka.address,
    flags: ["--secure", "--ours-tls", tls, "--theirs-tls", tls],
    async [Symbol.asyncDispose]() {
      await node.stop();
      await removeFolder(folder);
      await kafka[Symbol.asyncDispose]();
    },
  };
}

/** Our clusters begin with the version before. */
async function upgrade(address: string): Promise<void> {
  const cluster = connect(address);
  const change = { feature: "metadata.version", level: METADATA_VERSION, way: "upgrade" } as const;
  try {
    await new Admin(cluster).updateFeatures([change]);
  } finally {
    cluster.close();
  }
}
