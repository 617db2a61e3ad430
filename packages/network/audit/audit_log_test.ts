// The limits on the size and rate of audit events, and the outcome of a rejected request.

import { systemClock } from "@odradek/base";
import { DeleteGroups } from "@odradek/protocol/messages/delete_groups";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ANONYMOUS, type RequestContext } from "../context.ts";
import { endpoint } from "../endpoint.ts";
import { AuditLog, auditMessage } from "./audit_log.ts";
import { audited } from "./endpoints.ts";
import type { AuditEvent } from "./event.ts";
import { rule } from "./rule.ts";

const test = suite("AuditLog");
const CHANGE = { kind: "change", api: "DeleteTopics", outcome: "success" } as const;
const view = () => ({ topicName: () => undefined, configChanges: () => [] });
const context = { connection: { principal: ANONYMOUS, clientAddress: "::1" } } as RequestContext;

function open(hasFile = true) {
  const lines: AuditEvent[] = [];
  const file: AuditEvent[] = [];
  const timers: (() => void)[] = [];
  const schedule = (_: number, task: () => void) => {
    timers.push(task);
    return { cancel: () => undefined };
  };
  const audit = new AuditLog({
    clock: { ...systemClock, schedule },
    writeLine: (event) => lines.push(event),
    writeFile: hasFile ? (event) => file.push(event) : undefined,
  });
  return { audit, lines, file, endWindow: () => timers.splice(0).forEach((task) => task()) };
}

test("a flood of denials is counted, and displaces no change", () => {
  const { audit, lines, file, endWindow } = open();
  for (let i = 0; i < 1000; i++) {
    audit.record({ kind: "denial", api: "Produce", outcome: "failure", clientId: `${i >> 1}` });
    audit.record(CHANGE);
  }
  endWindow();
  const denials = file.filter(({ kind }) => kind === "denial");
  assert.is(denials.length, 200);
  assert.is(
    denials.reduce((sum, { repeats = 1 }) => sum + repeats, 0),
    1000,
  );
  assert.equal([lines.length, file.length], [1000, 1200]);
});

test("without a file, only changes are logged, and a repeated failure is counted", () => {
  const { audit, lines, endWindow } = open(false);
  audit.record({ kind: "authentication", api: "Authenticate", outcome: "success" });
  for (let i = 0; i < 3; i++) audit.record({ ...CHANGE, outcome: "failure" });
  endWindow();
  assert.equal(
    lines.map(({ repeats }) => repeats),
    [undefined, 2],
  );
});

test("a huge event fits in a line", () => {
  const { audit, lines, file } = open();
  const long = "\0€".repeat(10_000);
  const values = { list: Array.from({ length: 1000 }, () => ({ long })) };
  const resources = Array.from({ length: 1000 }, () => ({ type: "Topic", name: long, values }));
  audit.record({ ...CHANGE, clientId: long, resources });
  const [line] = lines;
  assert.ok(line && Buffer.byteLength(auditMessage(line, true)) < 16 << 10);
  assert.is((line.resources?.length ?? 0) + (line.omitted ?? 0), 1000);
  assert.ok(Buffer.byteLength(JSON.stringify(file)) < 80 << 10);
});

test("NOT_CONTROLLER is an unknown outcome only if the node was active", async () => {
  const { audit, lines } = open();
  const plain = endpoint(DeleteGroups, {
    handle: () => Promise.reject(new Refusal("NOT_CONTROLLER")),
    refuse: (_, { code }) => ({ results: [{ groupId: "g", errorCode: code }] }),
  });
  const own = rule<typeof DeleteGroups>({
    resources: (_, { results }) => results.map((one) => ({ ...one, type: "Group", name: "g" })),
  });
  const options = { rules: { DeleteGroups: own }, logger: { audit, error: () => undefined }, view };
  for (const isStandby of [true, false]) {
    const [wrapped] = audited([plain], { ...options, isStandby: () => isStandby });
    const [result] = await Promise.allSettled([wrapped?.handle({}, context)]);
    assert.is(result.status, "rejected");
    assert.equal(
      lines.map(({ outcome }) => outcome),
      isStandby ? [] : ["unknown"],
    );
  }
  assert.is(audited([plain], { ...options, rules: {} })[0], plain, "other APIs are not wrapped");
});

test("values are computed only for the resources that fit in an event", async () => {
  const { audit, file } = open();
  let calls = 0;
  const values = () => ({ call: calls++, list: Array.from({ length: 1000 }, () => "value") });
  const resources = () =>
    Array.from({ length: 3000 }, () => ({ type: "Group", name: "g", values }));
  const respond = () => ({ results: [] });
  const [wrapped] = audited([endpoint(DeleteGroups, { handle: respond, refuse: respond })], {
    rules: { DeleteGroups: { resources } },
    logger: { audit, error: () => undefined },
    view,
  });
  await wrapped?.handle({}, context);
  const listed = file[0]?.resources?.length ?? 0;
  assert.equal([calls, file[0]?.omitted], [listed + 1, 3000 - listed]);
});

test.run();
