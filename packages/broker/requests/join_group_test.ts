// What the handler of JoinGroup adds to what the group's coordinator decides.

import { Fault, seededRandom } from "@odradek/base";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll } from "@odradek/network";
import type { ErrorName } from "@odradek/protocol/errors";
import { JoinGroup } from "@odradek/protocol/messages/join_group";
import { SyncGroup } from "@odradek/protocol/messages/sync_group";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Coordinators } from "../coordinators/coordinators.ts";
import type { GroupTypes } from "../groups/fold.ts";
import { joinRefused } from "../groups/classic/answers.ts";
import { answerOf } from "../testing/requests.ts";
import { joinGroupEndpoint } from "./join_group.ts";
import { syncGroupEndpoint } from "./sync_group.ts";

const test = suite("requests/join_group");

const body = {
  groupId: "g",
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 10_000,
  memberId: "",
  protocolType: "consumer",
  protocols: [{ name: "range", metadata: new Uint8Array(0) }],
};

/** What a coordinator decides; the bounds that are told of. */
async function boundsMet(decided: ErrorName): Promise<string[]> {
  const met: string[] = [];
  const groups: Partial<Coordinators<GroupTypes>> = {
    ask: async () => joinRefused(decided, "") as never,
  };
  const endpoint = joinGroupEndpoint({
    groups: groups as Coordinators<GroupTypes>,
    bounds: { met: (bound, text) => void met.push(`${bound}: ${text}`) },
    config: configOf({ "group.max.size": "2" }),
    hooks: allowAll,
    random: seededRandom(1),
  });
  await answerOf(JoinGroup, endpoint, { version: 9, body });
  return met;
}

test("JoinGroup tells of a group that has as many members as it may", async () => {
  assert.equal(await boundsMet("GROUP_MAX_SIZE_REACHED"), [
    'group.max.size: Rejected a member of group "g": group.max.size (2) is reached',
  ]);
  assert.equal(await boundsMet("MEMBER_ID_REQUIRED"), []);
});

test("JoinGroup tells a group of ids with which nobody will come", async () => {
  const abandoned: string[] = [];
  let given = 0;
  const groups = {
    ask: (_: string, command: { type: string; memberId: string; request: typeof body }) => {
      if (command.type === "abandonId") abandoned.push(command.memberId);
      const isNew = command.request?.memberId === "";
      const error = isNew ? "MEMBER_ID_REQUIRED" : "NONE";
      return Promise.resolve(joinRefused(error, isNew ? `id-${++given}` : ""));
    },
  } as unknown as Coordinators<GroupTypes>;
  const config = configOf({});
  const bounds = { met: () => undefined };
  const random = seededRandom(1);
  const endpoint = joinGroupEndpoint({ groups, bounds, config, hooks: allowAll, random });
  const connections = [new AbortController(), new AbortController()];
  const join = (connection: number, memberId = "", groupId = "g") => {
    const signal = connections[connection]?.signal as AbortSignal;
    const asking = { version: 9, body: { ...body, memberId, groupId }, signal };
    return answerOf(JoinGroup, endpoint, asking);
  };
  await join(0);
  await join(1);
  await join(0, "", "other");
  assert.equal(abandoned, []);
  await join(0);
  assert.equal(abandoned, ["id-1"]);
  await join(0, "id-4");
  connections[0]?.abort();
  assert.equal(abandoned, ["id-1", "id-3"]);
  connections[1]?.abort();
  assert.equal(abandoned, ["id-1", "id-3", "id-2"]);
});

test("a member id that no coordinator can be told of is left to its time", async () => {
  const groups = {
    ask: (_: string, { type }: { type: string }) =>
      type === "abandonId"
        ? Promise.reject(new Fault("process", "The other reactor has stopped"))
        : Promise.resolve(joinRefused("MEMBER_ID_REQUIRED", "id")),
  } as unknown as Coordinators<GroupTypes>;
  const [config, random] = [configOf({}), seededRandom(1)];
  const bounds = { met: () => undefined };
  const endpoint = joinGroupEndpoint({ groups, bounds, config, hooks: allowAll, random });
  const connection = new AbortController();
  await answerOf(JoinGroup, endpoint, { version: 9, body, signal: connection.signal });
  connection.abort();
  // What nobody catches would end the process.
  await new Promise(setImmediate);
});

test("JoinGroup and SyncGroup hold no reservation while they wait for other members", () => {
  const groups = { ask: () => new Promise(() => undefined) } as unknown as Coordinators<GroupTypes>;
  const bounds = { met: () => undefined };
  const [config, random] = [configOf({}), seededRandom(1)];
  const services = { groups, bounds, config, hooks: allowAll, random };
  let releases = 0;
  const released = (): void => void releases++;
  void answerOf(JoinGroup, joinGroupEndpoint(services), { version: 9, body, released });
  const sync = { groupId: "g", generationId: 1, memberId: "m", assignments: [] };
  void answerOf(SyncGroup, syncGroupEndpoint(services), { version: 3, body: sync, released });
  assert.is(releases, 2);
});

test.run();
