// A broker that does not know the request for a report hangs up, as Kafka's do.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BrokerRefused } from "../refused.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { readReport } from "./report.ts";

const test = suite("admin/report");

test("readReport says that a node tells no report", async () => {
  const fake = new FakeCluster();
  const cluster = fake.cluster();
  const link = await fake.clock.runFor(cluster.link({ node: 1 }));
  const reading = readReport(link, "log")
    .next()
    .catch((error: unknown) => error);
  const error = await fake.clock.runFor(reading);
  assert.instance(error, BrokerRefused);
  const { error: name, message } = error as BrokerRefused;
  assert.is(name, "UNSUPPORTED_VERSION");
  assert.match(message, /^broker:\d+ does not support reports: /, message);
  cluster.close();
});

test.run();
