// A node whose wall clock steps forward, as after a correction by NTP.
// Runs in test:full.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePorts } from "../../harness/ports.ts";
import { startProcess } from "../../harness/processes.ts";
import { until } from "../../harness/wait.ts";

const test = suite("clock steps");

/** After SIGUSR2, each reading of the wall clock is an hour later than the previous one. */
const STEPPING = `process.on("SIGUSR2", () => {
  let ms = Date.now();
  Date.now = () => (ms += 3_600_000);
});`;

test("a node stays live and ready while its wall clock steps forward", async () => {
  const [port, dataDir] = [await freePorts(2), await temporaryFolder("clock-step")];
  const node = await startProcess({
    ...{ port, dataDir, overrides: [`odradek.metrics.listener=127.0.0.1:${port + 1}`] },
    environment: { NODE_OPTIONS: `--import=data:text/javascript,${encodeURI(STEPPING)}` },
  });
  try {
    // The node listens before it is ready.
    await until("the node is ready", () =>
      fetch(`http://127.0.0.1:${port + 1}/readyz`).then(
        ({ ok }) => ok,
        () => false,
      ),
    );
    process.kill(node.pid, "SIGUSR2");
    for (const path of ["livez", "readyz", "livez"]) {
      const response = await fetch(`http://127.0.0.1:${port + 1}/${path}`);
      assert.is(response.status, 200, await response.text());
    }
    await until("the steps are counted", async () => {
      const metrics = await (await fetch(`http://127.0.0.1:${port + 1}/metrics`)).text();
      return /^odradek_clock_steps_total\S* [1-9]/m.test(metrics);
    });
  } finally {
    await node.kill();
    await removeFolder(dataDir);
  }
});

test.run();
