// A broker with TLS, SASL and ACLs, for the tests that produce over HTTP with other programs.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { startBroker, type TestBroker } from "@odradek/testing";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";

export interface SecuredProduce extends AsyncDisposable {
  readonly broker: TestBroker;
  readonly caFile: string;
  /** The values in both topics. */
  values(): Promise<string[]>;
}

/** This user may write to the topic `own`, but not to `other`. */
export const ALICE = "alice:secret";

export async function startSecuredProduce(): Promise<SecuredProduce> {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(await temporaryFolder("http-produce"), removeFolder);
  const broker = stack.use(
    await startBroker({
      registry: true,
      tls: true,
      sasl: { users: { admin: "a", alice: "secret" } },
      topics: [{ name: "own", partitions: 2 }, "other"],
      config: {
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:admin;User:ANONYMOUS",
      },
    }),
  );
  await using kafka = broker.connect();
  const resource = { resourceType: "topic", resourceName: "own" } as const;
  await kafka.admin.createAcls([
    { ...resource, principal: "User:alice", operation: "write", permission: "allow" },
  ]);
  const caFile = join(folder, "ca.pem");
  await writeFile(caFile, broker.tls?.ca ?? "");
  const values = async (): Promise<string[]> => {
    const records = [...(await broker.records("own")), ...(await broker.records("other"))];
    return records.map(({ value }) => Buffer.from(value ?? "").toString());
  };
  const owned = stack.move();
  return { broker, caFile, values, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}
