// An embedded broker with SCRAM users and an authorizer, and commands that run against it.

import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { startBroker, type TestBroker } from "@odradek/testing";
import * as assert from "uvu/assert";
import { textOf } from "../../harness/commands.ts";

export function scramFlags(user: string): string[] {
  const module = "org.apache.kafka.common.security.scram.ScramLoginModule";
  return [
    "security.protocol=SASL_PLAINTEXT",
    "sasl.mechanism=SCRAM-SHA-512",
    `sasl.jaas.config=${module} required username="${user}" password="${user}-secret";`,
  ].flatMap((property) => ["--command-property", property]);
}

export class Bench {
  readonly broker: TestBroker;
  readonly folder: string;
  /** The password of a user is `NAME-secret`. */
  readonly user: string;

  constructor(broker: TestBroker, folder: string, user = "admin") {
    this.broker = broker;
    this.folder = folder;
    this.user = user;
  }

  as(user: string): Bench {
    return new Bench(this.broker, this.folder, user);
  }

  /** Runs a command. Paths in its output are relative to the folder. */
  async run(...args: string[]): Promise<string> {
    const client = scramFlags(this.user);
    const text = await textOf(...args, ...client, "--bootstrap-server", this.broker.address);
    return text.replaceAll(`${this.folder}/`, "");
  }

  async apply(content: string | Uint8Array, ...flags: string[]): Promise<string> {
    await writeFile(join(this.folder, "a.yaml"), content);
    return await this.run("apply", "-f", join(this.folder, "a.yaml"), ...flags);
  }

  async execute(content: string | Uint8Array, ...flags: string[]): Promise<void> {
    const text = await this.apply(content, ...flags, "--execute");
    assert.match(text, /Done\.\n(Warning: --prune.*\n)?$/, text);
  }

  async canAuthenticate(username: string, password: string): Promise<boolean> {
    await using kafka = this.broker.connect({
      sasl: { mechanism: "SCRAM-SHA-512", username, password },
    });
    return await kafka.admin.listTopics().then(Boolean, () => false);
  }
}

export function withBench<T>(body: (bench: Bench) => Promise<T>): Promise<T> {
  return inTemporaryDirectory(async (folder) => {
    await using broker = await startBroker({
      sasl: { users: { admin: "admin-secret" } },
      config: {
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "odradek.cluster.name": "staging",
        "super.users": "User:ANONYMOUS;User:admin",
      },
    });
    await mkdir(join(folder, "passwords"));
    await writeFile(join(folder, "passwords/alice"), "alice-secret\r\n");
    await writeFile(join(folder, "passwords/bob"), "bob-secret");
    return await body(new Bench(broker, folder));
  });
}
