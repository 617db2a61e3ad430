// Calls between threads, over a message channel.

import { MessageChannel } from "node:worker_threads";
import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { portCalls } from "./port_calls.ts";

const test = suite("portCalls");

test("portCalls rethrows a Fault with its kind, and other errors as plain ones", async () => {
  const { port1, port2 } = new MessageChannel();
  portCalls(port2, {
    listen: () => Promise.reject(new Fault("in use", "The port is in use")),
    crash: () => Promise.reject(new TypeError("A bug")),
  });
  const calls = portCalls(port1);
  const [fault, other] = await Promise.all(
    ["listen", "crash"].map((name) => calls.ask(name).catch((error: unknown) => error)),
  );
  port1.close();
  assert.ok(fault instanceof Fault);
  assert.equal([fault.kind, fault.message], ["in use", "The port is in use"]);
  assert.ok(other instanceof Error && !(other instanceof Fault));
  assert.is(other.message, "A bug");
});

test.run();
