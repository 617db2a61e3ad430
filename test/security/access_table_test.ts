// Every API that a node serves is asked by clients with all rights that it needs, with all but one,
// and with none. Clients differ by their address, for which the ACLs are.

import { Fault } from "@odradek/base";
import type { AclImage } from "@odradek/metadata";
import { aclOf, type AclText } from "@odradek/metadata/testing/acls";
import { contentLines } from "@odradek/metadata/testing/image_of";
import type { AccessResourceType } from "@odradek/protocol/acls";
import { API_KEYS, apiName, type ListenerKind } from "@odradek/protocol/apis";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { OffsetCommit } from "@odradek/protocol/messages/offset_commit";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { House } from "../simulation/node/house.ts";
import { CLIENT_PORT } from "../simulation/node/properties.ts";
import { Client, errorsIn } from "./access/client.ts";
import type { AccessRow, Names, Need, Right } from "./access/row.ts";
import { ACCESS_ROWS, OPEN_APIS, TOKEN_APIS } from "./access/rows.ts";

const test = suite("access table");

const PORTS: Readonly<Record<ListenerKind, number>> = { broker: CLIENT_PORT, controller: 9093 };
const AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
const THERE: Names = { topic: "orders", group: "readers", transaction: "payments" };
const MISSING: Names = { topic: "nowhere", group: "absentees", transaction: "refunds" };
/** May do everything. */
const KEEPER = "10.0.0.1";
const STRANGER = "10.0.0.2";

async function ask<A extends AnyApi>(
  house: House,
  from: string,
  request: { api: A; version: number; body: RequestDraft<A>; listener?: ListenerKind },
): Promise<Response<A>> {
  const { api, version, body, listener = "broker" } = request;
  const client = await Client.connect({ house, port: PORTS[listener], from });
  try {
    return await client.ask(api, version, body);
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    throw new Error(`${api.name} of ${from} at the ${listener}: ${error.message}`);
  } finally {
    client.close();
  }
}

async function askRow(house: House, from: string, row: AccessRow): Promise<unknown> {
  return await ask(house, from, { ...row, body: row.body(THERE) as never });
}

function textOf(answer: unknown): string {
  return JSON.stringify(answer, (_, value: unknown) =>
    typeof value === "bigint" ? `${value}` : value,
  );
}

const OF_TYPE: Readonly<Record<AccessResourceType, keyof Names | undefined>> = {
  Topic: "topic",
  Group: "group",
  TransactionalId: "transaction",
  Cluster: undefined,
  DelegationToken: undefined,
  User: undefined,
};

function aclText(right: Right, host: string): AclText {
  const type = right.split(" ")[1] as AccessResourceType;
  const key = OF_TYPE[type];
  const name = key === undefined ? "kafka-cluster" : THERE[key];
  return `Allow User:ANONYMOUS ${right} ${name} ${host}` as AclText;
}

/** The host that lacks one of a row's needs, and the one that has the n-th way to meet them all. */
const lacking = (row: number, need: number): string => `10.1.${row}.${need}`;
const entitled = (row: number, way: number): string => `10.2.${row}.${way}`;

function waysOf({ needs }: AccessRow): number {
  return Math.max(1, ...needs.map(({ oneOf }) => oneOf.length));
}

function rightOf({ oneOf }: Need, way: number): Right {
  return oneOf[Math.min(way, oneOf.length - 1)] as Right;
}

function allAcls(): AclText[] {
  const types = ["Topic *", "Group *", "TransactionalId *", "Cluster kafka-cluster"];
  const keeper = types.map((what) => `Allow User:ANONYMOUS All ${what} ${KEEPER}` as AclText);
  const ofRows = ACCESS_ROWS.flatMap((row, i) => [
    ...row.needs.flatMap((_, without) =>
      row.needs
        .filter((__, j) => j !== without)
        .map((need) => aclText(rightOf(need, 0), lacking(i, without))),
    ),
    ...Array.from({ length: waysOf(row) }, (_, way) =>
      row.needs.map((need) => aclText(rightOf(need, way), entitled(i, way))),
    ).flat(),
  ]);
  return [...keeper, ...ofRows];
}

async function openHouse(settings: Readonly<Record<string, string>>, acls: readonly AclImage[]) {
  const house = new House({ settings: { "authorizer.class.name": AUTHORIZER, ...settings } });
  const { controller } = await house.start();
  const records = acls.map((acl) => ({ type: "AccessControlEntryRecord", ...acl }) as const);
  await house.within(
    10_000,
    controller.decide(() => ({ records, reply: undefined })),
  );
  await house.pass(100);
  return house;
}

/** Makes the things that the requests are about. */
async function furnish(house: House): Promise<void> {
  const { topic: name, group: groupId, transaction: transactionalId } = THERE;
  const newTopic = { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  await ask(house, KEEPER, { api: CreateTopics, version: 7, body: { topics: [newTopic] } });
  const partitions = [{ partitionIndex: 0, committedOffset: 0n, committedMetadata: "" }];
  const topics = [{ name, partitions }];
  const transactional = { transactionalId, transactionTimeoutMs: 1000 };
  const find = (keyType: number, key: string) =>
    ask(house, KEEPER, {
      api: FindCoordinator,
      version: 4,
      body: { keyType, coordinatorKeys: [key] },
    });
  await until(house, async () => [
    await find(0, groupId),
    await find(1, transactionalId),
    await ask(house, KEEPER, {
      api: OffsetCommit,
      version: 8,
      body: { groupId, memberId: "", topics },
    }),
    await ask(house, KEEPER, { api: InitProducerId, version: 4, body: transactional }),
  ]);
}

/** Coordinators take a moment after the first request for them. */
async function until(house: House, asking: () => Promise<unknown>): Promise<void> {
  for (let i = 0; i < 100; i++) {
    if (errorsIn(await asking()).length === 0) return;
    await house.pass(100);
  }
  assert.unreachable("It does not become ready");
}

test("each API that a node serves has a row, and the others are known to be missing", async () => {
  const house = await openHouse({}, []);
  const rows = new Set(ACCESS_ROWS.map(({ api, listener }) => `${listener} ${api.name}`));
  const served = new Set<string>();
  for (const listener of ["broker", "controller"] as const) {
    const body = { clientSoftwareName: "a", clientSoftwareVersion: "1" };
    const asked = { api: ApiVersions, version: 3, body, listener };
    const { apiKeys } = await ask(house, STRANGER, asked);
    const names = apiKeys.map(({ apiKey }) => apiName(apiKey));
    const without = names.filter((name) => !rows.has(`${listener} ${name}`));
    const known = [...OPEN_APIS, ...TOKEN_APIS];
    assert.equal(
      without.filter((name) => !known.includes(name)),
      [],
      listener,
    );
    for (const name of names) served.add(name);
  }
  for (const name of OPEN_APIS) served.add(name);
  const missing = API_KEYS.filter(({ name, versions }) => versions && !served.has(name));
  assert.equal(
    missing.map(({ name }) => name),
    [],
  );
  await house.stop();
});

test("clients get what their rights allow, and without them learn and change nothing", async () => {
  const acls = allAcls().map((text, i) => aclOf(text, i + 1));
  const house = await openHouse({}, acls);
  await furnish(house);
  const before = contentOf(house);
  for (const [i, row] of ACCESS_ROWS.entries()) {
    for (const [j, need] of row.needs.entries()) {
      await checkDenied(house, lacking(i, j), { row, need });
    }
    const [first] = row.needs;
    if (first === undefined) continue;
    const answer = await checkDenied(house, STRANGER, { row, need: first });
    const elsewhere = { ...row, body: () => row.body(MISSING) };
    const missing = renamed(textOf(await askRow(house, STRANGER, elsewhere)));
    assert.is(missing, textOf(answer), `${row.api.name} shows what exists`);
  }
  assert.equal(contentOf(house), before, "nothing has changed");
  for (const [i, row] of ACCESS_ROWS.entries()) {
    for (let way = 0; way < waysOf(row); way++) {
      const answer = await askRow(house, entitled(i, way), row);
      const denials = errorsIn(answer).filter((error) => error.endsWith("AUTHORIZATION_FAILED"));
      assert.equal(denials, [], `${row.api.name} ${way} at the ${row.listener}`);
      for (const need of row.needs.filter(({ without }) => without === "nothing")) {
        assert.match(textOf(answer), nameFor(need), row.api.name);
      }
    }
  }
  await house.stop();
});

/** The metadata, and how much is written in each partition. */
function contentOf({ node }: House): string[] {
  assert.ok(node);
  const ends = [...node.partitions()].map(({ topic, log }) => `${topic} ends at ${log.endOffset}`);
  assert.ok(ends.includes(`${THERE.topic} ends at 0`));
  return [...contentLines(node.controller.image), ...ends];
}

async function checkDenied(
  house: House,
  from: string,
  { row, need }: { readonly row: AccessRow; readonly need: Need },
): Promise<unknown> {
  const answer = await askRow(house, from, row);
  const what = `${row.api.name} at the ${row.listener} without ${need.oneOf.join(" or ")}`;
  if (need.without === "nothing") assert.not.match(textOf(answer), nameFor(need), what);
  else assert.ok(errorsIn(answer).includes(need.without), `${what}: ${textOf(answer)}`);
  return answer;
}

function nameFor({ oneOf }: Need): string {
  const key = OF_TYPE[oneOf[0]?.split(" ")[1] as AccessResourceType];
  assert.ok(key);
  return THERE[key];
}

function renamed(text: string): string {
  return text
    .replaceAll(MISSING.topic, THERE.topic)
    .replaceAll(MISSING.group, THERE.group)
    .replaceAll(MISSING.transaction, THERE.transaction);
}

test("a super user may do everything, whatever the ACLs say", async () => {
  const types = ["Topic *", "Group *", "TransactionalId *", "Cluster kafka-cluster"];
  const denials = types.map((what, i) => aclOf(`Deny User:* All ${what}` as AclText, i + 1));
  const house = await openHouse({ "super.users": "User:other;User:ANONYMOUS" }, denials);
  await furnish(house);
  for (const row of ACCESS_ROWS) {
    const errors = errorsIn(await askRow(house, STRANGER, row));
    const denied = errors.filter((error) => error.endsWith("AUTHORIZATION_FAILED"));
    assert.equal(denied, [], `${row.api.name} at the ${row.listener}`);
  }
  await house.stop();
});

test.run();
