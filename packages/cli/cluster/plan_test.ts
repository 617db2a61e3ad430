// The cluster.json of a local cluster that exists.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { randomUuid, reason, systemRandom } from "@odradek/base";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { tcpTransport } from "@odradek/network/transport";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { planCluster } from "./plan.ts";

const test = suite("cluster/plan");

test("planCluster reads a stored plan, and names an invalid field", () =>
  inTemporaryDirectory(async (folder) => {
    const context = { transport: tcpTransport(), random: systemRandom };
    const read = async (plan: unknown): Promise<unknown> => {
      await writeFile(join(folder, "cluster.json"), JSON.stringify(plan, null, 2));
      return await planCluster({ folder, nodes: 1, port: undefined }, context).catch(reason);
    };
    const id = randomUuid(systemRandom);
    const node = { id: 1, rack: "a", port: 9092, controllerPort: 9102, directoryId: id };
    for (const one of [node, { ...node, metricsPort: 9404 }]) {
      assert.equal(await read({ clusterId: id, nodes: [one] }), { clusterId: id, nodes: [one] });
    }
    const invalid = await read({ clusterId: id, nodes: [{ ...node, port: "9092" }] });
    assert.match(String(invalid), 'line 7: nodes[0].port is "9092"; expected an integer');
  }));

test.run();
