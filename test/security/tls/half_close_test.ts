// Requests that arrive before a client closes its connection, over real sockets.

import { once } from "node:events";
import net from "node:net";
import { setImmediate as turn } from "node:timers/promises";
import tls from "node:tls";
import { type Clock, systemClock } from "@odradek/base";
import { api, int32 } from "@odradek/protocol/schema/mod";
import pino from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { allowAll, type RequestContext } from "@odradek/network/context";
import { Dispatch } from "@odradek/network/dispatch";
import { endpoint } from "@odradek/network/endpoint";
import { Listener } from "@odradek/network/listener";
import { listenerTls } from "@odradek/network/security/tls/mod";
import { TlsFiles, tlsSettings } from "@odradek/network/testing/tls_files";
import { tcpTransport } from "@odradek/network/transport";
import { EOF_GRACE_MS } from "@odradek/network/incoming/request_signal";
import { reactorTransport } from "./transports.ts";

const KEYS = { Produce: 0, Fetch: 1, Metadata: 3, JoinGroup: 11, CreateTopics: 19 };
type ApiName = keyof typeof KEYS;
const FRAME_BYTES = 4096;
const RESPONSE_BYTES = 12;
const logger = pino({ level: "silent" });

function frames(names: readonly ApiName[]): Buffer {
  const bytes = Buffer.alloc(names.length * FRAME_BYTES);
  names.forEach((name, index) => {
    bytes.writeInt32BE(FRAME_BYTES - 4, index * FRAME_BYTES);
    bytes.writeInt16BE(KEYS[name], index * FRAME_BYTES + 4);
  });
  return bytes;
}

/** Produce has no response, Fetch and CreateTopics wait for their signal, and JoinGroup hangs. */
async function respond({ api: name, signal, connection }: RequestContext) {
  connection.reportsEnd = true;
  if (name === "JoinGroup") await new Promise(() => undefined);
  await (name === "Fetch" || name === "CreateTopics" ? once(signal, "abort") : turn());
  return name === "Produce" ? undefined : { errorCode: 0 };
}

/** Returns a client, and the requests that the server has started when it closes the connection. */
async function connect(protocol: string, { idleMsMax = 600_000 } = {}) {
  const isTls = protocol.endsWith("SSL");
  const transport = protocol === "engine SSL" ? reactorTransport() : tcpTransport();
  const started: string[] = [];
  const { promise: ended, resolve: connectionEnded } = Promise.withResolvers<unknown>();
  const endpoints = Object.entries(KEYS).map(([name, key]) =>
    endpoint(api({ key, name, versions: [0, 0], request: {}, response: { errorCode: int32 } }), {
      overlaps: name === "Produce",
      handle: (_, context) => {
        started.push(name);
        return respond(context);
      },
      refuse: (_, { code }) => ({ errorCode: code }),
    }),
  );
  const clock: Clock = {
    ...systemClock,
    schedule: (ms, task) => systemClock.schedule(ms === EOF_GRACE_MS ? 1 : ms, task),
  };
  const fatal = (bug: Error): void => assert.unreachable(bug.message);
  const listener = new Listener({
    ...{ name: protocol, securityProtocol: protocol, clock, logger, idleMsMax },
    dispatch: new Dispatch({ endpoints, hooks: allowAll, logger, fatal, connectionEnded }),
    limits: { requestBytesMax: FRAME_BYTES, inFlightBytesMax: 5 * FRAME_BYTES },
    tls: isTls ? await serverTls() : undefined,
  });
  const address = await listener.listen(transport, { host: "127.0.0.1", port: 0 });
  const client = isTls
    ? tls.connect({ ...address, rejectUnauthorized: false })
    : net.connect(address);
  await once(client, isTls ? "secureConnect" : "connect");
  // A close with unread session tickets resets the connection, and drops what is still unsent.
  client.setNoDelay();
  return { client, served: ended.then(() => listener.close()).then(() => started) };
}

function serverTls() {
  const config = {};
  return listenerTls({
    ...{ listener: "SSL", files: new TlsFiles("old"), logger, clock: systemClock },
    config: () => config,
    settings: () => tlsSettings({ clientAuth: "none" }),
    mapping: (subject) => subject,
  });
}

const test = suite("half-closed connections");

for (const protocol of ["PLAINTEXT", "SSL", "engine SSL"]) {
  for (const count of [1, 3, 200]) {
    test(`${protocol}: ${count} rounds of requests before EOF get their responses`, async () => {
      const { client, served } = await connect(protocol);
      const names = Array<ApiName[]>(count).fill(["Metadata", "Produce"]).flat();
      client.end(Buffer.concat([frames(names), frames(["Produce"]).subarray(0, 100)]));
      assert.is(Buffer.concat(await client.toArray()).length, count * RESPONSE_BYTES);
      assert.equal(await served, names);
    });
  }

  for (const name of ["Produce", "Metadata"] as const) {
    test(`${protocol}: ${name} is served after the client has closed both directions`, async () => {
      const { client, served } = await connect(protocol);
      const names = Array<ApiName>(14).fill(name);
      client.write(frames(names), () => client.destroy());
      assert.equal(await served, names);
    });
  }

  test(`${protocol}: requests stop waiting after EOF, and later ones are served`, async () => {
    const { client, served } = await connect(protocol);
    const names: ApiName[] = ["Fetch", "CreateTopics", "Fetch", "Produce"];
    client.end(frames(names));
    assert.is(Buffer.concat(await client.toArray()).length, 3 * RESPONSE_BYTES);
    assert.equal(await served, names);
  });
}

test("a request that hangs after EOF holds its connection until the idle timeout", async () => {
  const { client, served } = await connect("PLAINTEXT", { idleMsMax: 100 });
  client.end(frames(["JoinGroup"])).resume();
  assert.equal(await served, ["JoinGroup"]);
});

test.run();
