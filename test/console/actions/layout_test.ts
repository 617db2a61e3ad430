// A read-only console in Chromium, on a cluster with a dedicated controller and two brokers that
// have two log directories each. One broker then stops.
// Runs in test:full.

import { join } from "node:path";
import { connect, unwrap } from "@odradek/client";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePorts } from "../../harness/ports.ts";
import { type NodeProcess, startProcess } from "../../harness/processes.ts";
import { launchBrowser, openTab } from "../browser.ts";
import { ConsoleClient, consoleUrlOf } from "../secured.ts";
import { PageActions } from "./console_user.ts";

const CHANGES =
  /^(Add|Balance|Cancel|Create|Decommission|Delete|Edit|Grant|Maintenance|Produce|Reset)/;

async function startCluster(cleanup: AsyncDisposableStack): Promise<NodeProcess[]> {
  const folder = cleanup.adopt(await temporaryFolder("console-layout"), removeFolder);
  const port = await freePorts(3);
  const common = [
    "cluster.id=AAAAAAAAQACAAAAAAAAAAQ",
    "controller.listener.names=CONTROLLER",
    `controller.quorum.voters=0@127.0.0.1:${port}`,
    "offsets.topic.replication.factor=2",
    "offsets.topic.num.partitions=8",
  ];
  const start = async (id: number, own: readonly string[]) => {
    const overrides = [...common, `node.id=${id}`, ...own];
    const node = await startProcess({ port: port + id, dataDir: join(folder, `${id}`), overrides });
    cleanup.defer(() => node.kill());
    return node;
  };
  const broker = (id: number) =>
    start(id, [
      "process.roles=broker",
      `log.dirs=${join(folder, `${id}-first`)},${join(folder, `${id}-second`)}`,
      `num.replica.fetchers=${id}`,
      "odradek.console.read.only=true",
      ...(id === 1 ? ["odradek.console.listener=127.0.0.1:0"] : []),
    ]);
  await start(0, ["process.roles=controller", `listeners=CONTROLLER://127.0.0.1:${port}`]);
  return await Promise.all([broker(1), broker(2)]);
}

test("the pages show the layout, offer no change, and link an outage to its topics", async () => {
  await using cleanup = new AsyncDisposableStack();
  const [first, second] = (await startCluster(cleanup)) as [NodeProcess, NodeProcess];
  const { admin } = cleanup.use(connect(first.address));
  const topics = [
    { name: "orders", partitions: 2, replicationFactor: 2 },
    { name: "local", replicas: [[1]] },
  ];
  (await admin.createTopics(topics)).forEach(unwrap);
  await admin.alterGroupOffsets("billing", [{ topic: "orders", partition: 0, offset: 0 }]);
  const browser = cleanup.use(await launchBrowser(["--js-flags=--max-opt=1"]));
  const { page, problems } = await openTab(browser, consoleUrlOf(first.output()));
  const user = new PageActions(page);
  await page.goto("/topics");
  for (const [path, ...texts] of [
    ["/brokers", "Dedicated controllers", "Node 0"],
    ["/brokers/0", "This node is a dedicated controller"],
    ["/brokers/2", /2-first$/, /2-second$/],
    ["/brokers/2/configuration?search=fetchers", "num.replica.fetchers"],
    ["/brokers/configuration?search=min.insync", "min.insync.replicas"],
    ["/topics/orders/partitions", "Partition 1"],
    ["/access/quotas", "No quotas"],
    ["/?findings=all", `num.replica.fetchers=1 --bootstrap-server ${first.address}`],
  ] as const) {
    await user.visit(path);
    await user.sees(...texts);
    assert.is(await page.getByRole("button", { name: CHANGES }).count(), 0, path);
  }
  await second.stop();
  await user.sees(/fell out of the ISR of 10 partitions \(orders-0, orders-1, __consumer_offsets/);
  await user.check("outage");
  const finding = page.locator(".finding", { hasText: "fell out of the ISR" });
  assert.equal(await finding.getByRole("link").allInnerTexts(), ["orders", "__consumer_offsets"]);
  await page.getByRole("link", { name: "10 under-replicated" }).click();
  await user.sees("8 under-replicated");
  assert.equal(await page.locator("tbody .name").allInnerTexts(), ["orders", "__consumer_offsets"]);
  const api = new ConsoleClient(consoleUrlOf(first.output()));
  const { obstacles } = await api.call("brokers.planMaintenance", { id: 1, isOn: true });
  assert.match(obstacles.join(), 'Select "Continue even if');
  assert.not.match(obstacles.join(), "--force");
  assert.equal(problems, []);
});

test.run();
