// A search by timestamp finds nothing, and a matching record is written right afterwards.
// Runs in test:full.

import { Consumer } from "@odradek/client";
import { planGroupReset } from "@odradek/operations/groups/reset";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import type { Response } from "@odradek/protocol/schema/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { scenariosOf } from "../mirroring/scenario.ts";
import { PARTITION, type Site, TOPIC } from "../mirroring/site.ts";

const test = suite("timestamp search");
const scenario = scenariosOf(test);

/** Returns a time after offset 0. Offset 1 is written before the search for it returns. */
async function writeAfterSearch(site: Site): Promise<number> {
  await site.produce("a");
  await site.pass(1000);
  const link = await site.client.link({ node: 1 });
  const send = link.ask.bind(link);
  link.ask = async (api, request, options) => {
    const response = await send(api, request, options);
    if (api.name !== ListOffsets.name) return response;
    const { topics } = response as unknown as Response<typeof ListOffsets>;
    if (topics[0]?.partitions[0]?.offset === -1n) await site.produce("b");
    return response;
  };
  return Math.floor(site.world.clock.now());
}

scenario("a consumer that starts at the time reads the record", {}, async (a) => {
  const offset = new Date(await writeAfterSearch(a));
  const first = new Consumer(a.client).consume({ ...PARTITION, offset }).next();
  await a.pass(5000);
  assert.is(await a.produce("c"), 2);
  assert.is((await first).value?.offset, 1);
});

scenario("a group that is reset to the time does not skip the record", {}, async (a) => {
  const to = { timestamp: await writeAfterSearch(a) };
  const group = { groupId: "readers", type: "classic" };
  const [reset] = await planGroupReset(a.client, group, { to, topics: [{ topic: TOPIC }] });
  assert.equal([reset?.offset, a.leader().highWatermark], [1, 2]);
});

test.run();
