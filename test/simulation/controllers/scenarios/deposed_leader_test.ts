// A paused controller can read a request before any of its timers fires. It has been deposed by
// then, and must not respond as the leader.

import { METADATA_TOPIC } from "@odradek/base";
import { Link } from "@odradek/client/cluster/link";
import { errorName } from "@odradek/protocol/errors";
import { DescribeQuorum } from "@odradek/protocol/messages/describe_quorum";
import { ListPartitionReassignments } from "@odradek/protocol/messages/list_partition_reassignments";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONTROLLER_PORT, hostOf } from "../properties.ts";
import { ControlPlane } from "./control_plane.ts";

const test = suite("a deposed controller");

const READS: Record<string, (link: Link) => Promise<{ errorCode: number }>> = {
  DescribeQuorum: (link) =>
    link.ask(DescribeQuorum, {
      topics: [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }],
    }),
  ListPartitionReassignments: (link) => link.ask(ListPartitionReassignments, { topics: null }),
};

for (const [name, read] of Object.entries(READS)) {
  test(`rejects ${name} before its timers have fired`, async () => {
    const cluster = await ControlPlane.started({ controllers: [1, 2, 3], brokers: [] });
    await cluster.pass(1000);
    const { clock, network } = cluster.world;
    const paused = cluster.active as number;
    const timeouts = { connectTimeoutMs: 5000, requestTimeoutMs: 5000 };
    const options = { transport: network.transport("client"), clock, clientId: "c", ...timeouts };
    const opening = Link.open({ host: hostOf(paused), port: CONTROLLER_PORT }, options);
    const link = await cluster.settle("the connection", opening);
    const outcome = async () => errorName((await cluster.settle(name, read(link))).errorCode);
    assert.is(await outcome(), "NONE");

    const isPaused = (owner: string) => owner.startsWith(`${hostOf(paused)}.`);
    cluster.machine(paused).pause();
    network.sever((from, to) => ![from, to].includes("client") && isPaused(from) !== isPaused(to));
    await cluster.pass(10_000);
    assert.is.not(cluster.active, paused);
    assert.is(await outcome(), "NOT_CONTROLLER");
    assert.is(cluster.logged(/No longer the quorum leader: this node was paused/).length, 1);
  });
}

test.run();
