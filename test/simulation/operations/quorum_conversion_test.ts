// A static quorum becomes dynamic and a voter is replaced, under load and with a crash during each
// step. CONVERSION_SEEDS sets the number of seeds.
// Runs in test:full, for about 10 s.

import {
  finalizedFeatures,
  freshLevels,
  KRAFT_VERSION,
  METADATA_VERSION,
  SUPPORTED_FEATURES,
} from "@odradek/metadata";
import { healthyVoters } from "@odradek/operations/health/can_stop";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { restore } from "../cluster/outages/backups.ts";
import { OperatedCluster } from "./operated_cluster.ts";

const test = suite("quorum conversion");

const SEEDS = Number(process.env["CONVERSION_SEEDS"] ?? 4);
const VOTERS = [1, 2, 3];
/** What `kafka-features upgrade --release-version` sends for the newest release. */
const LEVELS = freshLevels(SUPPORTED_FEATURES.get(METADATA_VERSION)?.max).set(KRAFT_VERSION, 1);

function untilHealthy(nodes: OperatedCluster, voters: number): Promise<void> {
  return nodes.untilSnapshot(`${voters} voters and all replicas are in sync`, (snapshot) => {
    const isUp = VOTERS.every((id) => nodes.machine(id).program !== undefined);
    const isInSync = snapshot.partitions.every(({ isr }) => isr.length === 3);
    return isUp && isInSync && healthyVoters(snapshot).length === voters;
  });
}

/**
 * Repeats a request until it succeeds or fails with `repeated`. A controller, most often the active
 * one, crashes at one of the next operations on its metadata log.
 */
async function despiteCrash(
  nodes: OperatedCluster,
  request: () => Promise<unknown>,
  repeated?: string,
): Promise<void> {
  const random = nodes.world.chance();
  const { leaderId } = await nodes.call(nodes.client.admin.describeQuorum());
  const victim = nodes.machine(VOTERS[random.below(2 * VOTERS.length)] ?? leaderId);
  let left = 1 + random.below(4);
  victim.watchers.push({
    operation(_, path) {
      if (!path.includes("__cluster_metadata") || --left !== 0) return;
      victim.crashAfter(1, random.below(2) === 0 ? "kill" : "power loss");
    },
  });
  const isRepeated = ({ error = "" }): boolean => error === repeated;
  await nodes.until("the request succeeds", () => request().then(() => true, isRepeated));
  await nodes.until("the controller has crashed", () => left <= 0);
}

async function replaceVoter(nodes: OperatedCluster, id: number): Promise<string> {
  const { admin } = nodes.client;
  const lost = (await nodes.call(admin.describeQuorum())).voters.find((one) => one.id === id);
  assert.ok(lost);
  nodes.crash(id);
  restore(nodes.machine(id).disk, "/data", []);
  await nodes.pass(5000);
  await untilHealthy(nodes, 2);
  const fresh = (await nodes.call(admin.describeQuorum())).observers.find((one) => one.id === id);
  assert.ok(fresh && fresh.directoryId !== lost.directoryId, "the new disk is only an observer");
  const old = { id, directoryId: lost.directoryId };
  await despiteCrash(nodes, () => admin.removeVoter(old), "VOTER_NOT_FOUND");
  await untilHealthy(nodes, 2);
  const endpoints = [{ name: "CONTROLLER", host: `node-${id}`, port: 9093 }];
  const voter = { id, directoryId: fresh.directoryId, endpoints };
  await despiteCrash(nodes, () => admin.addVoter(voter), "DUPLICATE_VOTER");
  await untilHealthy(nodes, 3);
  return fresh.directoryId;
}

for (let seed = 1; seed <= SEEDS; seed++) {
  test(`no record is lost, and the new voter counts (seed ${seed})`, async () => {
    const nodes = await OperatedCluster.start({
      seed,
      isStatic: true,
      voters: VOTERS,
      brokers: seed % 2 === 0 ? VOTERS : [4, 5, 6],
      settings: { "metadata.log.max.record.bytes.between.snapshots": seed % 4 < 2 ? 2000 : 1e7 },
    });
    nodes.startLoad();
    const changes = [...LEVELS].map(
      ([feature, level]) => ({ feature, level, way: "upgrade" }) as const,
    );
    await despiteCrash(nodes, () => nodes.client.admin.updateFeatures(changes));
    await untilHealthy(nodes, 3);
    const replaced = 1 + (seed % 3);
    const directoryId = await replaceVoter(nodes, replaced);
    nodes.crash(1 + (replaced % 3), { isLost: true });
    await nodes.createTopic("later", { partitions: 1, replicationFactor: 2 });
    for (const node of VOTERS.flatMap((id) => nodes.machine(id).program ?? [])) {
      assert.is([...node.voters()].find(({ id }) => id === replaced)?.directoryId, directoryId);
      assert.equal(new Map(finalizedFeatures(node.controller.image)), LEVELS);
    }
    await nodes.verifyRecords();
  });
}

test.run();
