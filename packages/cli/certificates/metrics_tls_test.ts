// Metrics by TLS, with a file that `certificates` makes, and `health`, which asks there.

import { writeFile } from "node:fs/promises";
import { get } from "node:https";
import { join } from "node:path";
import type { Logger } from "@odradek/network";
import { listenForMetrics } from "@odradek/node/metrics/listener";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import pino from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { askHealth } from "../launcher/health.mjs";
import { issue } from "./issue.ts";

const test = suite("metrics by TLS");

const WELL = { isWell: true, status: "ok", reasons: [] };
const DAY_MS = 86_400_000;

test("a node serves metrics and health by TLS, and a file without a key stops its start", () =>
  inTemporaryDirectory(async (directory) => {
    const nowMs = Date.now();
    const times = { nowMs, untilMs: nowMs + DAY_MS };
    const ca = await issue({ kind: "ca", name: "CA", ...times });
    const own = await issue({ kind: "node", name: "n", hosts: ["127.0.0.1"], ...times }, ca);
    const tlsFile = join(directory, "n.pem");
    const listen = () =>
      listenForMetrics(
        {
          families: () => Promise.resolve([]),
          liveness: WELL,
          readiness: WELL,
          partitions: async () => WELL,
        },
        {
          listener: { host: "127.0.0.1", port: 0, isAskedFor: true, tlsFile },
          who: { node: 7, addresses: ["a:1"] },
          taken: [],
          logger: pino({ level: "silent" }) as unknown as Logger,
        },
      );
    await writeFile(tlsFile, own.certificate);
    const refused = await listen().catch((error: Error) => error.message);
    assert.match(String(refused), /^Cannot use odradek\.metrics\.tls\.file=".*a private key and/);
    await writeFile(tlsFile, own.key + own.certificate);
    const listening = await listen();
    const port = listening?.address.port;
    try {
      const status = await new Promise((resolve, reject) => {
        get({ host: "127.0.0.1", port, path: "/metrics", ca: ca.certificate }, (answer) => {
          answer.resume();
          resolve(answer.statusCode);
        }).on("error", reject);
      });
      assert.is(status, 200);
      const environment = {
        KAFKA_ODRADEK_METRICS_LISTENER: `127.0.0.1:${port}`,
        KAFKA_ODRADEK_METRICS_TLS_FILE: tlsFile,
      };
      const said = await askHealth({ isLive: true }, environment);
      assert.equal(said, { isWell: true, line: "alive: node 7 at a:1" });
    } finally {
      await listening?.close();
    }
  }));

test.run();
