// The bounds on connections of a real node, which its threads share: how many there are, how many
// from one address, and what is configured while it runs.
// Runs in test:full.

import { once } from "node:events";
import net from "node:net";
import { Admin, connect, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { until } from "../harness/wait.ts";

const test = suite<{ node: TestCluster }>("connections of a node");

test.before(async (house) => {
  house.node = await startCluster({
    nodes: 1,
    config: ["odradek.reactors=3", "max.connections.per.ip.overrides=localhost:20"],
  });
});

test.after(({ node }) => node[Symbol.asyncDispose]());

interface Many {
  readonly sockets: net.Socket[];
  readonly ended: () => number;
}

async function open(port: number, count: number): Promise<Many> {
  let ended = 0;
  const sockets = Array.from({ length: count }, () => {
    const socket = net.connect({ host: "127.0.0.1", port });
    socket.on("error", () => undefined);
    socket.once("close", () => ended++);
    // What is not read does not end.
    socket.resume();
    return socket;
  });
  await Promise.all(sockets.map((socket) => once(socket, "connect")));
  return { sockets, ended: () => ended };
}

/** ApiVersions 0, of no client: a connection for which there is no room ends without an answer. */
const QUESTION = Uint8Array.of(0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 255, 255);

/** So many that are served: as soon as the node has heard that those before have ended. */
async function served(port: number, count: number): Promise<Many> {
  let many: Many | undefined;
  await until(async () => {
    for (const socket of many?.sockets ?? []) socket.destroy();
    many = await open(port, count);
    await Promise.all(many.sockets.map((socket) =>
      new Promise<unknown>((resolve) => {
        socket.once("data", resolve).once("close", resolve).write(QUESTION);
      })
    ));
    return many.ended() === 0;
  });
  return many as Many;
}

test("a node takes so many connections from one address, on all threads", async ({ node }) => {
  const many = await served(node.portOf(1), 20);
  const more = await open(node.portOf(1), 10);
  await until(() => more.ended() === 10);
  assert.is(many.ended(), 0);
  for (const socket of many.sockets) socket.destroy();
  // All of them have room again.
  const again = await served(node.portOf(1), 20);
  for (const socket of again.sockets) socket.destroy();
});

test("a node ends connections when max.connections is lowered", async ({ node }) => {
  const cluster = connect(node.addresses);
  const admin = new Admin(cluster);
  const set = async (max: string): Promise<void> => {
    const change = { type: "broker", name: "", set: { "max.connections": max } } as const;
    const isSet = async (): Promise<boolean> => {
      unwrap((await admin.alterConfigs([change])).get(change));
      return true;
    };
    // Its own connection may be among those that are ended.
    await until(() => isSet().catch(() => false));
  };
  const many = await served(node.portOf(1), 12);
  // If the admin client loses its connection, it gets another only after these have gone.
  const lowered = set("5");
  await until(() => many.ended() >= 7);
  for (const socket of many.sockets) socket.destroy();
  await lowered;
  await set("100");
  cluster.close();
});

test.run();
