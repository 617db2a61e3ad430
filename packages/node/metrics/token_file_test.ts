// The token and TLS files of the metrics listener, as editors save them.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TlsFile } from "./tls_file.ts";
import { admitsBearers } from "./token_file.ts";

const test = suite("metrics/token_file");

const PEM = new URL("../../network/testdata/tls/server.pem", import.meta.url);

test("the token file and the TLS file may be UTF-16", () =>
  inTemporaryDirectory(async (folder) => {
    const path = join(folder, "file");
    await writeFile(path, "\uFEFFsecret\r\n", "utf16le");
    assert.ok(await (await admitsBearers(path))("/metrics", "Bearer secret"));
    const pem = await readFile(PEM, "utf8");
    await writeFile(path, `\uFEFF${pem}`, "utf16le");
    assert.is((await TlsFile.open(path)).material.cert, pem);
  }));

test("the token file and the TLS file have a size limit", async () => {
  assert.match(await admitsBearers("/dev/zero").then(String, reason), "limit of 4194304 bytes");
  assert.match(await TlsFile.open("/dev/zero").then(String, reason), "limit of 4194304 bytes");
});

test("a placeholder is no token, unless the node allows that", () =>
  inTemporaryDirectory(async (folder) => {
    const path = join(folder, "file");
    for (const text of ["{{ .Values.token }}\n", "$TOKEN\n"]) {
      await writeFile(path, text);
      assert.match(await admitsBearers(path).then(String, reason), "contains a placeholder");
    }
    assert.ok(await (await admitsBearers(path, true))("/metrics", "Bearer $TOKEN"));
  }));

test.run();
