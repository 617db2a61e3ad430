// The HTTP servers of a node get a renewed certificate, and keep the old one if the new is bad.

import { pemOf, TlsFiles, tlsSettings } from "@odradek/network/testing/tls_files";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { httpTls } from "./http_tls.ts";

const test = suite("httpTls");

test("httpTls reports a rejected file, and gives the server the next valid one", async () => {
  const files = new TlsFiles("old");
  const settings = tlsSettings();
  const failed = Promise.withResolvers<void>();
  const renewed = Promise.withResolvers<unknown>();
  const sources = { config: () => settings, settings: () => settings, files };
  const tls = await httpTls(
    {
      listener: "metrics",
      ...sources,
      logger: files.logger,
      report: ({ hasReloadFailed }) => hasReloadFailed && failed.resolve(),
    },
    1,
  );
  // The timer of `httpTls` does not keep the process alive.
  const timeout = setTimeout(() => assert.unreachable("no reload"), 30_000);
  try {
    tls.keepCurrent({ setSecureContext: ({ cert }) => renewed.resolve(cert) });
    files.write({ keystore: "expired" });
    await failed.promise;
    files.write({ keystore: "renewed" });
    assert.ok(pemOf("renewed").endsWith(String(await renewed.promise)));
  } finally {
    clearTimeout(timeout);
    tls.close();
  }
});

test.run();
