// The metrics of the traffic between replicas of the metadata log.

import type { QuorumGauges } from "@odradek/controller";
import { FETCH_OF_FOLLOWER, ThreadCounters } from "@odradek/network";
import { Vote } from "@odradek/protocol/messages/vote";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { MetricsText } from "../metrics.ts";
import { Rates } from "../rates.ts";
import { quorumFamilies } from "./quorum.ts";

const test = suite("quorum metrics");

test("the channel metrics include the fetches of followers", async () => {
  const { requests } = new ThreadCounters();
  requests.answered({ row: Vote.key, version: 2, frameBytes: 10, receivedAtMs: 0 }, 20, 1);
  const fetch = { row: FETCH_OF_FOLLOWER, version: 18, frameBytes: 100, receivedAtMs: 0 };
  requests.answered(fetch, 500, 1);
  const families = quorumFamilies({
    gauges: { state: "leader", value: () => 0 } as unknown as QuorumGauges,
    isController: true,
    asked: (row) => requests.of(row),
    rates: new Rates(),
    nowMs: 0,
  });
  const lines = Buffer.concat(await new MetricsText().of(families))
    .toString()
    .split("\n");
  const prefix = "kafka_server_raftchannelmetrics_";
  assert.equal(
    lines.filter((line) => line.startsWith(prefix)).map((line) => line.slice(prefix.length)),
    ["incoming_byte_total 110", "outgoing_byte_total 520", "request_total 2", "response_total 2"],
  );
});

test.run();
