// What goes through it: the same bytes in the same order, later if it is slow.

import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SlowProxy } from "./slow_proxy.ts";

const test = suite("slow proxy");

test("SlowProxy keeps bytes in order while its pace changes, and delays each way", async () => {
  const echo = createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket));
  echo.listen(0, "127.0.0.1");
  await once(echo, "listening");
  await using proxy = await SlowProxy.before((echo.address() as AddressInfo).port);
  const [host = "", port] = proxy.address.split(":");
  const client = connect({ host, port: Number(port), allowHalfOpen: true });
  const beganMs = performance.now();
  proxy.pace = { delayMs: 50, bytesPerSecond: 1_000_000, lostShare: 0 };
  client.write("slow ");
  const [first] = await once(client, "data");
  assert.is(String(first), "slow ");
  assert.ok(performance.now() - beganMs >= 99);
  client.write("late ");
  proxy.pace = { delayMs: 0, bytesPerSecond: Number.POSITIVE_INFINITY, lostShare: 0 };
  client.end("quick");
  let rest = "";
  for await (const chunk of client) rest += chunk;
  assert.is(rest, "late quick");
  echo.close();
});

test.run();
