// What DescribeQuorum and DescribeCluster report about controllers that have not registered.

import { ZERO_UUID } from "@odradek/base";
import { allowAll } from "@odradek/network";
import { describeClusterEndpoint } from "@odradek/controller/requests/describe_cluster";
import { freshFeatures } from "@odradek/controller/decide/bootstrap";
import { imageOf } from "@odradek/metadata/testing/image_of";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { addressOf, ControlPlane } from "./control_plane.ts";

const test = suite("describing the controllers");

test("every static voter has an endpoint and no directory id", async () => {
  const cluster = new ControlPlane({ controllers: [1, 2, 3], brokers: [1] });
  await cluster.start(1, 2);
  const describing = cluster.connect().admin.describeQuorum();
  const { voters, endpoints } = await cluster.settle("the response", describing);
  assert.equal(
    voters.map(({ id, directoryId }) => [directoryId, endpoints.get(id)]),
    [1, 2, 3].map((id) => [ZERO_UUID, [`CONTROLLER://${addressOf(id)}`]]),
  );
});

test("DescribeCluster fails at a metadata.version without controller registrations", () => {
  const describeAt = (level: number) => () => {
    const facts = { clusterId: "c", image: () => imageOf(freshFeatures(level)), leaderId: () => 1 };
    const { handle } = describeClusterEndpoint(facts, allowAll);
    return handle({ endpointType: 2 }, { connection: {} } as never);
  };
  assert.throws(describeAt(14), /requires metadata.version >= 3.7-IV0/);
  assert.not.throws(describeAt(15));
});

test.run();
