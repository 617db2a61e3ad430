// Which requests to the registry leave an audit event.

import type { AuditEvent } from "@odradek/network/audit/event";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { record, TestNode } from "../testing/test_node.ts";

const test = suite("audit events of the registry");

test("each change is one event, and a lookup or a repeated registration none", async () => {
  const events: AuditEvent[] = [];
  const audit = { hasFile: false, record: (event: AuditEvent) => void events.push(event) };
  const silent = (): void => undefined;
  await using node = new TestNode(undefined, {
    logger: { info: silent, warn: silent, error: silent, audit },
  });
  const schema = record("planted");
  await node.register("s", schema);
  await node.register("s", schema);
  await node.ok("POST /subjects/s", { schema });
  await node.fails(40401, "POST /subjects/other", { schema });
  await node.ok("PUT /config/s", { compatibility: "NONE" });
  await node.purge("s");
  await node.fails(40401, "DELETE /subjects/s");
  await node.ok("PUT /mode", { mode: "READONLY" });
  assert.equal(
    events.map(({ api, outcome }) => `${api} ${outcome}`),
    [
      "POST /subjects/:subject/versions success",
      "PUT /config/:subject success",
      "DELETE /subjects/:subject success",
      "DELETE /subjects/:subject success",
      "DELETE /subjects/:subject failure",
      "PUT /mode success",
    ],
  );
  const values = { record: "CONFIG", op: "set", compatibilityLevel: "NONE" };
  assert.equal(events[1]?.resources, [{ type: "Subject", name: "s", values }]);
  assert.not.match(JSON.stringify(events), "planted");
});

test.run();
