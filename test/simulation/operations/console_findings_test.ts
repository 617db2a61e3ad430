// The findings of the console's overview while nodes are paused, and after they resume.
// Runs in test:full.

import { ClusterReadings } from "@odradek/console/server/readings/cluster_readings";
import { GroupReadings } from "@odradek/console/server/readings/group_readings";
import type { RouteContext } from "@odradek/console/server/route";
import { OVERVIEW_ROUTES } from "@odradek/console/server/routes/overview";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { scenariosOf } from "../mirroring/scenario.ts";

const test = suite("console findings");
const scenario = scenariosOf(test);

for (const survivor of [0, 1, 2]) {
  scenario(
    `they follow a pause of all nodes but one (${survivor})`,
    { a: { brokers: 3 } },
    async (a) => {
      const cluster = a.connect({
        connectTimeoutMs: 3000,
        requestTimeoutMs: 10_000,
        callTimeoutMs: 10_000,
      });
      using readings = new ClusterReadings(cluster);
      const groupReadings = new GroupReadings(cluster);
      const poll = async () => {
        await a.pass(5000);
        return await OVERVIEW_ROUTES["overview.findings"].run({}, {
          cluster,
          readings,
          groupReadings,
        } as RouteContext);
      };
      await a.eventually(async () => assert.ok((await poll()).isComplete));
      const paused = a.nodes.machines.filter((_, i) => i !== survivor);
      for (const machine of paused) machine.pause();
      // A simulated pause stops only timers.
      a.world.network.sever((...ends) =>
        paused.some(({ name }) => ends.some((end) => end.startsWith(name))),
      );
      const during = [];
      for (let i = 0; i < 6; i++) during.push(await poll());
      for (const one of during)
        assert.match(JSON.stringify(one), /no response|not respond|active controller/i);
      assert.is(during.at(-1)?.findings[0]?.code, "no-quorum");
      for (const machine of paused) machine.goOn();
      a.world.network.sever(() => false);
      await a.inSync();
      await a.pass(15_000);
      const after = await poll();
      assert.not.match(JSON.stringify(after), /No response/i);
      assert.not.ok(after.isComplete, "The deep findings are those of the outage");
      await a.eventually(async () => assert.ok((await poll()).isComplete));
    },
  );
}

test.run();
