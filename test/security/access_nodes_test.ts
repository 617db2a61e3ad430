// Access control of whole nodes: forwarded requests, ACLs that change while clients are connected,
// and a controller that does not know its ACLs yet.

import { Fault } from "@odradek/base";
import { aclOf } from "@odradek/metadata/testing/acls";
import { ACL_OPERATIONS, ACL_PERMISSIONS, ACL_RESOURCE_TYPES } from "@odradek/protocol/acls";
import { errorName } from "@odradek/protocol/errors";
import { RequestHeader, ResponseHeader } from "@odradek/protocol/header";
import { CreateAcls } from "@odradek/protocol/messages/create_acls";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { DeleteAcls } from "@odradek/protocol/messages/delete_acls";
import { DescribeAcls } from "@odradek/protocol/messages/describe_acls";
import { Envelope } from "@odradek/protocol/messages/envelope";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { Metadata } from "@odradek/protocol/messages/metadata";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { DefaultPrincipal } from "@odradek/protocol/schemas/principal";
import { Reader } from "@odradek/protocol/wire/reader";
import { Writer } from "@odradek/protocol/wire/writer";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { House } from "../simulation/node/house.ts";
import { allow, CLIENTS, CONTROLLER, SECOND, settingsOf, startSecond } from "./access/brokers.ts";
import { Client, errorsIn } from "./access/client.ts";

const test = suite("access control of nodes");

function newTopics(...names: readonly string[]): RequestDraft<typeof CreateTopics> {
  const rest = { numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  return { topics: names.map((name) => ({ name, ...rest })) };
}

function fetchOf(topic: string, session: { id: number; epoch: number }) {
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }];
  return {
    maxWaitMs: 10,
    minBytes: 1,
    sessionId: session.id,
    sessionEpoch: session.epoch,
    topics: session.epoch === 0 ? [{ topic, partitions }] : [],
    forgottenTopicsData: [],
  };
}

function framed<A extends AnyApi>(api: A, version: number, body: RequestDraft<A>): Uint8Array {
  const writer = new Writer();
  const key = { requestApiKey: api.key, requestApiVersion: version };
  const header = { ...key, correlationId: 1, clientId: "c" };
  RequestHeader.codec(api.requestHeaderVersion(version)).write(writer, header);
  api.request.codec(version).write(writer, body as never);
  return writer.finishWhole();
}

function principal(name: string): Uint8Array {
  const writer = new Writer();
  writer.int16(0);
  DefaultPrincipal.codec(0).write(writer, { type: "User", name, tokenAuthenticated: false });
  return writer.finishWhole();
}

function unframed<A extends AnyApi>(api: A, version: number, bytes: Uint8Array): Response<A> {
  const reader = new Reader(bytes);
  ResponseHeader.read(reader, api.responseHeaderVersion(version));
  return api.response.read(reader, version) as Response<A>;
}

test("only nodes may forward requests, which are judged by who has sent them first", async () => {
  const house = new House({ settings: settingsOf("node-1") });
  await house.start();
  const admin = await Client.connect({ house, port: CLIENTS, user: "admin" });
  await allow(admin, "Allow User:ANONYMOUS ClusterAction Cluster kafka-cluster 10.0.0.1");
  const creation = framed(CreateTopics, 7, newTopics("t"));
  const envelope = {
    requestData: creation,
    requestPrincipal: principal("admin"),
    clientHostAddress: Uint8Array.of(10, 0, 0, 5),
  };
  const send = async (from: string, changes: object = {}) => {
    const client = await Client.connect({ house, port: CONTROLLER, from });
    const answer = await client.ask(Envelope, 0, { ...envelope, ...changes });
    client.close();
    return answer;
  };
  const { errorCode, responseData } = await send("10.0.0.2");
  assert.equal([errorName(errorCode), responseData], ["CLUSTER_AUTHORIZATION_FAILED", null]);
  const refused: [changes: object, error: string][] = [
    [{ requestData: framed(Metadata, 9, { topics: null }) }, "INVALID_REQUEST"],
    [{ requestData: framed(Envelope, 0, envelope) }, "INVALID_REQUEST"],
    [{ requestData: creation.subarray(0, -4) }, "UNSUPPORTED_VERSION"],
    [{ requestData: new Uint8Array(3) }, "UNSUPPORTED_VERSION"],
    [{ clientHostAddress: Uint8Array.of(10, 0, 5) }, "INVALID_REQUEST"],
    [{ requestPrincipal: null }, "PRINCIPAL_DESERIALIZATION_FAILURE"],
    [{ requestPrincipal: Uint8Array.of(0, 9, 1) }, "PRINCIPAL_DESERIALIZATION_FAILURE"],
  ];
  for (const [changes, error] of refused) {
    const answer = await send("10.0.0.1", changes);
    assert.is(errorName(answer.errorCode), error, JSON.stringify(changes));
  }
  const inner = async (name: string): Promise<string[]> => {
    const answer = await send("10.0.0.1", { requestPrincipal: principal(name) });
    assert.is(answer.errorCode, 0);
    return errorsIn(unframed(CreateTopics, 7, answer.responseData ?? new Uint8Array(0)));
  };
  assert.equal(await inner("bob"), ["TOPIC_AUTHORIZATION_FAILED"]);
  assert.equal(house.node?.controller.image.topics.size, 0);
  assert.equal(await inner("admin"), []);
  await house.stop();
});

test("every broker forwards for its clients, and hears of ACLs that come and go", async () => {
  const first = new House({ settings: settingsOf("node-1") });
  await first.start();
  const admin = await Client.connect({ house: first, port: CLIENTS, user: "admin" });
  await allow(
    admin,
    `Allow User:ANONYMOUS ClusterAction Cluster kafka-cluster ${SECOND}`,
    "Allow User:alice Create Topic x*",
    "Allow User:alice Read Topic x*",
  );
  const second = await startSecond(first);
  const alice = await Client.connect({ house: second, port: CLIENTS, user: "alice" });
  const created = await alice.ask(CreateTopics, 7, newTopics("x1", "y1"));
  const errors = created.topics.map(({ name, errorCode }) => `${name} ${errorName(errorCode)}`);
  assert.equal(errors, ["x1 NONE", "y1 TOPIC_AUTHORIZATION_FAILED"]);
  const { leader } = [...(first.node?.controller.image.topics.values() ?? [])][0]
    ?.partitions[0] ?? { leader: 0 };
  const house = leader === 2 ? second : first;
  const reader = await Client.connect({ house, port: CLIENTS, user: "alice" });
  const { sessionId: id } = await reader.ask(Fetch, 12, fetchOf("x1", { id: 0, epoch: 0 }));
  assert.is.not(id, 0);
  for (const epoch of [1, 2]) {
    assert.equal(errorsIn(await reader.ask(Fetch, 12, fetchOf("x1", { id, epoch }))), []);
  }
  const filter = {
    resourceTypeFilter: ACL_RESOURCE_TYPES.Topic,
    resourceNameFilter: null,
    patternTypeFilter: 1,
    principalFilter: "User:alice",
    hostFilter: null,
    operation: ACL_OPERATIONS.Read,
    permissionType: ACL_PERMISSIONS.Any,
  };
  const deleted = await admin.ask(DeleteAcls, 3, { filters: [filter] });
  assert.is(deleted.filterResults[0]?.matchingAcls.length, 1);
  await first.pass(2000);
  const denied = errorsIn(await reader.ask(Fetch, 12, fetchOf("x1", { id, epoch: 3 })));
  assert.equal(denied, ["TOPIC_AUTHORIZATION_FAILED"], "also on a connection and in a session");
  for (const one of [first, second]) {
    const asking = await Client.connect({ house: one, port: CLIENTS, user: "admin" });
    assert.equal((await asking.ask(DescribeAcls, 3, filter)).resources, []);
  }
  await second.stop();
  await first.stop();
});

test("brokers replicate, and create internal topics, by ClusterAction alone", async () => {
  const first = new House({ settings: settingsOf("node-1") });
  await first.start();
  const admin = await Client.connect({ house: first, port: CLIENTS, user: "admin" });
  const action = "Allow User:ANONYMOUS ClusterAction Cluster kafka-cluster";
  await allow(admin, `${action} 10.0.0.1`, `${action} ${SECOND}`, "Allow User:alice Read Group g");
  const second = await startSecond(first);
  const topics = newTopics("t").topics.map((topic) => {
    return { ...topic, numPartitions: 4, replicationFactor: 2 };
  });
  assert.equal(errorsIn(await admin.ask(CreateTopics, 7, { topics })), []);
  const alice = await Client.connect({ house: second, port: CLIENTS, user: "alice" });
  let errors: string[] = [];
  for (let i = 0; i < 50; i++) {
    errors = errorsIn(await alice.ask(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ["g"] }));
    if (errors.length === 0) break;
    await first.pass(100);
  }
  assert.equal(errors, []);
  // Replicas that cannot fetch would have fallen out of sync.
  await first.pass(90_000);
  const all = [...(first.node?.controller.image.topics.values() ?? [])];
  assert.equal(all.map(({ name }) => name).sort(), ["__consumer_offsets", "t"]);
  const copied = all.find(({ name }) => name === "t")?.partitions ?? [];
  assert.equal(
    copied.map(({ isr }) => isr.length),
    [2, 2, 2, 2],
  );
  await second.stop();
  await first.stop();
});

test("a node without an authorizer has no ACLs", async () => {
  const house = new House();
  await house.start();
  const [acl] = [aclOf("Allow User:a Read Topic t")];
  const filter = {
    resourceTypeFilter: 1,
    resourceNameFilter: null,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  };
  for (const port of [9092, CONTROLLER]) {
    const client = await Client.connect({ house, port });
    const answers = [
      await client.ask(CreateAcls, 3, { creations: [acl] }),
      await client.ask(DeleteAcls, 3, { filters: [filter] }),
      await client.ask(DescribeAcls, 3, filter),
    ];
    assert.equal(answers.map(errorsIn), Array(3).fill(["SECURITY_DISABLED"]));
  }
  assert.is(house.node?.controller.image.acls.size, 0);
  await house.stop();
});

test("a controller without ACLs serves super users only, and its broker no client", async () => {
  for (const [superUsers, error] of [
    ["User:admin", "UNKNOWN_SERVER_ERROR"],
    ["User:ANONYMOUS", "NOT_CONTROLLER"],
  ] as const) {
    const { "controller.quorum.bootstrap.servers": _, ...settings } = settingsOf("node-1");
    const house = new House({
      settings: {
        ...settings,
        "super.users": superUsers,
        "controller.quorum.bootstrap.servers": "",
        "controller.quorum.voters": "1@node-1:9093,2@node-2:9093,3@node-3:9093",
      },
    });
    const starting = house.start().catch((failure: unknown) => failure);
    await house.pass(5000);
    const client = await Client.connect({ house, port: CONTROLLER });
    const { topics } = await client.ask(CreateTopics, 7, newTopics("t"));
    assert.is(errorName(topics[0]?.errorCode ?? 0), error);
    try {
      await Client.connect({ house, port: CLIENTS });
      assert.unreachable("It listens for clients");
    } catch (failure) {
      assert.instance(failure, Fault);
    }
    house.kill();
    await house.pass(60_000);
    await starting;
  }
});

test.run();
