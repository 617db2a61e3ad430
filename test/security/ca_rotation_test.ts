// The documented rotation of a CA with dynamic configs, on a quorum of three real controllers.
// Runs in test:full.

import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { reason, sleep, systemClock } from "@odradek/base";
import { Peer, tcpTransport } from "@odradek/network";
import { tlsConnecting } from "@odradek/network/security/tls/mod";
import { pemOf } from "@odradek/network/testing/tls_files";
import { errorName } from "@odradek/protocol/errors";
import { IncrementalAlterConfigs } from "@odradek/protocol/messages/incremental_alter_configs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

const STORES = fileURLToPath(
  new URL("../../packages/network/testdata/tls/rotation/", import.meta.url),
);
const IDS = [0, 1, 2];
const BROKER_RESOURCE = 4;

interface Context {
  folder: string;
  port: number;
  nodes: NodeProcess[];
  /** The name of the client's keystore. */
  client: string;
}

const test = suite<Context>("CA rotation");

function start({ folder, port }: Context, id: number): Promise<NodeProcess> {
  return startProcess({
    port: port + id,
    dataDir: join(folder, `${id}`),
    overrides: [
      `node.id=${id}`,
      "process.roles=controller",
      `controller.quorum.voters=${IDS.map((one) => `${one}@127.0.0.1:${port + one}`).join()}`,
      "controller.listener.names=CONTROLLER",
      `listeners=CONTROLLER://127.0.0.1:${port + id}`,
      "listener.security.protocol.map=CONTROLLER:SSL",
      "ssl.client.auth=required",
      `ssl.keystore.location=${STORES}old.pem`,
      `ssl.truststore.location=${STORES}old_ca.pem`,
    ],
    environment: { CLUSTER_ID: "MkU3OEVBNTcwNTJENDM2Qg" },
  });
}

type Change = readonly [
  id: number,
  store: "keystore" | "truststore",
  file: string,
  validateOnly?: boolean,
];

/** Sends a change to the controller `to`. Resolves to the error name and message. */
async function send({ port, client }: Context, to: number, change: Change): Promise<string> {
  const [id, store, file, validateOnly = false] = change;
  const own = { key: pemOf(client), certificates: pemOf(client), trusted: pemOf("both_cas") };
  const options = { protocols: ["TLSv1.3"], ciphers: [], clientAuth: "none" as const };
  const tls = tlsConnecting(tcpTransport(), () => ({ ...own, ...options, checksHost: true }));
  const socket = await tls.connect({ host: "127.0.0.1", port: port + to });
  const peer = new Peer(socket, { clock: systemClock, clientId: "test" });
  const name = `listener.name.controller.ssl.${store}.location`;
  const configs = [{ name, value: `${STORES}${file}.pem`, configOperation: 0 }];
  const resources = [{ resourceType: BROKER_RESOURCE, resourceName: `${id}`, configs }];
  const request = { version: 1, body: { resources, validateOnly } };
  try {
    const { responses } = await peer.ask(IncrementalAlterConfigs, request, { timeoutMs: 30_000 });
    return responses.map((one) => `${errorName(one.errorCode)} ${one.errorMessage}`).join();
  } finally {
    peer.destroy();
  }
}

/** The response of the active controller, once the altered one has registered. */
async function alter(context: Context, change: Change): Promise<string> {
  const deadline = AbortSignal.timeout(60_000);
  for (let to = 0; ; to = (to + 1) % IDS.length) {
    const outcome = await send(context, to, change).catch((error) => `down ${reason(error)}`);
    if (!/^(NOT_CONTROLLER|BROKER_ID_NOT_REGISTERED|down)/.test(outcome)) return outcome;
    await sleep(systemClock, 50, deadline);
  }
}

/** Changes a store of all nodes, and waits until each has applied it. */
async function step(context: Context, store: Change[1], file: string): Promise<void> {
  const count = (id: number) => context.nodes[id]?.output().split(`uses the new ${store}`).length;
  const before = IDS.map(count);
  for (const id of IDS) assert.is(await alter(context, [id, store, file]), "NONE null");
  await until(() => IDS.every((id) => count(id) !== before[id]));
}

test.before(async (context) => {
  context.folder = await temporaryFolder("ca_rotation");
  context.port = await freePorts(IDS.length);
  context.client = "old";
  context.nodes = await Promise.all(IDS.map((id) => start(context, id)));
});

test.after(async ({ folder, nodes }) => {
  await Promise.all(nodes.map((node) => node.kill()));
  await removeFolder(folder);
});

test("a change that a controller would not apply is rejected, active or not", async (context) => {
  for (const id of IDS) {
    assert.match(await alter(context, [id, "truststore", "missing"]), /there is no such file/);
    assert.match(await alter(context, [id, "keystore", "new"]), /does not trust its own/);
  }
});

test("a restarted controller uses the stores that its log has, not the static", async (context) => {
  await step(context, "truststore", "both_cas");
  await step(context, "keystore", "new");
  context.client = "new";
  await step(context, "truststore", "new_ca");
  assert.not.match(context.nodes.map((node) => node.output()).join(), "keeps old TLS material");
  await Promise.all([1, 2].map((id) => context.nodes[id]?.stop()));
  context.nodes[1] = await start(context, 1);
  const change: Change = [1, "truststore", "new_ca"];
  const withOldCa = send({ ...context, client: "old" }, 1, change);
  assert.is(await withOldCa.catch(() => "rejected"), "rejected");
  // The commit needs both running nodes.
  assert.is(await alter(context, change), "NONE null");
  assert.match(await alter(context, [2, "truststore", "both_cas"]), /Cannot validate .* node 2/);
});

test("a controller without a quorum validates against the stores that it uses", async (context) => {
  await Promise.all([0, 1].map((id) => context.nodes[id]?.kill()));
  context.nodes[1] = await start(context, 1);
  // NOT_CONTROLLER is the response to a valid change.
  assert.match(await send(context, 1, [1, "truststore", "new_ca", true]), /^NOT_CONTROLLER/);
  assert.match(
    await send(context, 1, [1, "truststore", "old_ca", true]),
    /new.pem.*does not trust/,
  );
});

test.run();
