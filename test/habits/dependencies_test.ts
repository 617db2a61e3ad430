// Handlers whose registry is unavailable, or whose topics are deleted while they run.

import { Rejected, RetriableSerdeError, text, topic } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { APIS, type Api } from "./apis.ts";
import { Service } from "./service.ts";
import { INPUT, Stage } from "./stage.ts";

const test = suite("habits/dependencies");

const QUEUE = APIS.find(({ name }) => name === "queue") as Api;
const hang = (): Promise<never> => new Promise(() => undefined);
const fail = (): Promise<never> => Promise.reject(new RetriableSerdeError("no registry"));

async function expectStuckAndStop(stage: Stage, service: Service): Promise<void> {
  await stage.scenario.sleep(6000);
  service.expectHealth("stuck");
  assert.match(service.app.warned("ODRADEK_STUCK").join(), "serde");
  service.stopping.abort();
  assert.is(await service.ended(), "stopped");
  await service.expectExit();
}

test("queue: restarts during a registry outage use no delivery", () =>
  Stage.run(async (stage) => {
    let outage: typeof fail | undefined;
    const ready = async (): Promise<void> => await outage?.();
    const decode = (bytes: Uint8Array): Promise<string> => ready().then(() => `${bytes}`);
    const options = { topic: topic(INPUT.name, { value: { ...text, ready, decode } }) };
    await stage.write(2);
    for (outage of [fail, hang, fail, fail, fail]) {
      await expectStuckAndStop(stage, new Service(stage, QUEUE, options));
    }
    const service = new Service(stage, QUEUE, options);
    await stage.scenario.sleep(1000);
    outage = undefined;
    await stage.untilDone();
    service.expectHealth("reading");
  }));

test("queue: a recreated topic is reported once", () =>
  Stage.run(async (stage) => {
    const { scenario } = stage;
    const { app } = new Service(stage, QUEUE);
    await stage.write(1);
    await stage.untilDone();
    await scenario.operator.admin.deleteTopics([INPUT.name]);
    await scenario.create(INPUT.name);
    await scenario.sleep(12_000);
    assert.is(app.warned("ODRADEK_OFFSET_RESET").length, 1);
  }));

for (const api of APIS.filter(({ traits }) => traits.includes("dispatches"))) {
  test(`${api.name}: the dead letter topic is deleted`, () =>
    Stage.run(async (stage) => {
      const { scenario } = stage;
      const service = new Service(stage, api, { work: () => Promise.reject(new Rejected("no")) });
      for (const count of [1, 2]) {
        await stage.write(1);
        const isWritten = (): boolean => service.app.warned("ODRADEK_DEAD_LETTER").length === count;
        assert.ok((await scenario.until(isWritten)) < 20_000);
        await scenario.sleep(500);
        const outcomes = await scenario.operator.admin.deleteTopics(["dead"]);
        assert.not.instance(outcomes.get("dead"), Error);
      }
      service.expectHealth("reading");
      await service.expectExit();
    }));

  test(`${api.name}: the registry never responds`, () =>
    Stage.run(async (stage) => {
      let calls = 0;
      const decode = (): Promise<string> => (calls++ === 0 ? hang() : Promise.resolve("0"));
      const options = { topic: topic(INPUT.name, { value: { ...text, decode } }) };
      const service = new Service(stage, api, options);
      await stage.write(1);
      await stage.scenario.until(() => calls > 0);
      await expectStuckAndStop(stage, service);
      const next = new Service(stage, api, options);
      await stage.untilDone();
      next.expectHealth("reading");
    }));
}

test("queue: the error for a missing dead letter topic names the ACL", () =>
  Stage.run(
    async (stage) => {
      const resource = { resourceType: "topic", resourceName: "dead" } as const;
      const cluster = { resourceType: "cluster", resourceName: "kafka-cluster" } as const;
      await stage.scenario.operator.admin.createAcls([
        { ...resource, principal: "User:*", operation: "write", permission: "allow" },
        { ...cluster, principal: "User:*", operation: "all", permission: "allow" },
        { ...cluster, principal: "User:*", operation: "create", permission: "deny" },
      ]);
      const error = await new Service(stage, QUEUE).ended();
      assert.match(String(error), 'needs CREATE on topic "dead"');
    },
    1,
    {
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "allow.everyone.if.no.acl.found": "true",
    },
  ));

test.run();
