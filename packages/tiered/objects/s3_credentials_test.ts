// Tests the rotation of credentials in files, against a mock.
// Runs in its own process.

import { rm, writeFile } from "node:fs/promises";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { rejection } from "../testing/objects_contract.ts";
import { fail, type Handler, InstantClock, keyIdOf, mock } from "../testing/s3_mock.ts";

const test = suite("S3 credentials");

const FORMATS = {
  "a shared credentials file": (id: string) =>
    `[default]\naws_access_key_id=${id}\naws_secret_access_key=s\naws_session_token=t\n`,
  "Aiven's credentials file": (id: string) =>
    `rsm.config.storage.aws.access.key.id=${id}\naws.secret.access.key=s\naws.session.token=t`,
};

for (const [name, textOf] of Object.entries(FORMATS)) {
  test(`${name} is read again after a time, and after a rejection`, () =>
    inTemporaryDirectory(async (folder) => {
      const [file, clock] = [`${folder}/keys`, new InstantClock()];
      const [used, revoked]: [unknown[], unknown[]] = [[], []];
      const handle: Handler = (request, response) => {
        const isValid = request.headers["x-amz-security-token"] === "t";
        if (!isValid || revoked.includes(keyIdOf(request)))
          fail(response, 403, "InvalidAccessKeyId");
        else response.end(void used.push(keyIdOf(request)));
      };
      const credentials = name.startsWith("Aiven") ? { file } : undefined;
      using s3 = await mock(handle, { credentials, clock }, { AWS_SHARED_CREDENTIALS_FILE: file });
      const deleteWith = async (text: string, waitMs: number): Promise<void> => {
        await writeFile(file, text);
        clock.elapsedMs += waitMs;
        await s3.delete("a");
      };
      await deleteWith(textOf("first"), 0);
      await deleteWith("", 10_000);
      await deleteWith(textOf("second"), 10_000);
      revoked.push("second");
      await deleteWith(textOf("third"), 0);
      assert.equal(used, ["first", "first", "second", "third"]);
      revoked.push("third");
      await rm(file);
      const expected = credentials ? /ENOENT.*aws.credentials.file/ : /Could not load credentials/;
      assert.match((await rejection(s3.delete("a"))).message, expected);
    }));
}

test("without child processes, the error names credential_process and the remedy", () =>
  inTemporaryDirectory(async (folder) => {
    const AWS_CONFIG_FILE = `${folder}/config`;
    await writeFile(AWS_CONFIG_FILE, "[default]\ncredential_process = false\n");
    using s3 = await mock(() => undefined, { credentials: undefined }, { AWS_CONFIG_FILE });
    Object.assign(process, { permission: { has: () => false } });
    const { message } = await rejection(s3.delete("a"));
    Object.assign(process, { permission: undefined });
    assert.match(message, /cannot run the credential_process.*aws.credentials.file/);
  }));

test.run();
