// Metrics of clients are read with their labels, and with what came between the two samples.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { contentOf } from "../testing/content.ts";
import { clientSamples } from "./samples.ts";

const test = suite("samples of metrics");

const THROTTLE = 'kafka_server_produce_throttle_time{user="a \\"b\\"",client_id="c d"}';
const REFUSED = "odradek_rejected_produce_requests_total";

test("a metric that both samples have has grown, one that is new began at 0", async () => {
  const found = await clientSamples(
    contentOf({
      "metrics/2/first.txt": `# HELP x\n${REFUSED} 9\n${REFUSED}{topic="t"} 4\nother{a="b"} 1\n`,
      "metrics/2/second.txt": `${REFUSED} 9\n${REFUSED}{topic="t"} 9\n${THROTTLE} 1.5e3\n`,
      "metrics/3/first.txt": `${REFUSED}{topic="t"} 4\n`,
    }),
  );
  assert.equal(found, [
    { node: "2", name: REFUSED, labels: { topic: "t" }, value: 9, grown: 5 },
    {
      node: "2",
      name: "kafka_server_produce_throttle_time",
      labels: { user: 'a \\"b\\"', client_id: "c d" },
      value: 1500,
      grown: 1500,
    },
  ]);
});

test.run();
