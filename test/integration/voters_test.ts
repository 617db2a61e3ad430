// Controllers that come to vote and go again while the cluster works (KIP-853), by the commands
// that operators have.
// Runs in test:full.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Admin, type Cluster, connect } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { textOf } from "../harness/commands.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

const test = suite("voters");
const CLUSTER = "AAAAAAAAQACAAAAAAAAAAQ";

interface Prepared {
  readonly id: number;
  readonly port: number;
  readonly dataDir: string;
  /** Its properties file. */
  readonly file: string;
  readonly overrides: readonly string[];
}

/** Formats the directory of a controller, as one of the first voters or not. */
async function prepare(
  folder: string,
  { id, port, servers, flag }: {
    readonly id: number;
    readonly port: number;
    readonly servers: string;
    readonly flag: readonly string[];
  },
): Promise<Prepared> {
  const dataDir = join(folder, `${id}`);
  const overrides = [
    "process.roles=controller",
    `node.id=${id}`,
    `listeners=CONTROLLER://127.0.0.1:${port}`,
    "controller.listener.names=CONTROLLER",
    // However slow the machine is.
    "controller.quorum.request.timeout.ms=30000",
    `controller.quorum.bootstrap.servers=${servers}`,
  ];
  const file = join(folder, `${id}.properties`);
  await writeFile(file, [...overrides, `log.dirs=${dataDir}`].join("\n"));
  const format = ["storage", "format", "-c", file, "-t", CLUSTER, ...flag];
  assert.match(await textOf(...format), /^Formatting/);
  return { id, port, dataDir, file, overrides };
}

interface Pair extends AsyncDisposable {
  /** Votes alone. */
  readonly first: Prepared;
  readonly second: Prepared;
  /** Those that it ends. */
  readonly nodes: NodeProcess[];
}

/** Two controllers, of which none runs yet. */
async function pair(): Promise<Pair> {
  const folder = await temporaryFolder("voters");
  const ports = [await freePort(), await freePort()] as const;
  const servers = ports.map((port) => `127.0.0.1:${port}`).join(",");
  const nodes: NodeProcess[] = [];
  return {
    first: await prepare(folder, { id: 1, port: ports[0], servers, flag: ["-s"] }),
    second: await prepare(folder, { id: 2, port: ports[1], servers, flag: ["-N"] }),
    nodes,
    [Symbol.asyncDispose]: async () => {
      await Promise.all(nodes.map((node) => node.stop()));
      await removeFolder(folder);
    },
  };
}

const started = (one: Prepared): Promise<NodeProcess> => startProcess(one);

function clusterOf(controllers: readonly Prepared[]): Cluster {
  const addresses = controllers.map(({ port }) => `127.0.0.1:${port}`);
  return connect(addresses.join(","), { ofControllers: true });
}

async function idsOf(admin: Admin): Promise<{ voters: number[]; observers: number[] }> {
  const { voters, observers } = await admin.describeQuorum();
  const ids = (all: typeof voters) => all.map(({ id }) => id).sort();
  return { voters: ids(voters), observers: ids(observers) };
}

/** Requests fail while the quorum changes. */
const untilServed = (isMet: () => Promise<boolean>) => until(() => isMet().catch(() => false));

/** Retries while the leader rejects the command because an earlier change is uncommitted. */
async function changeVoters(...command: string[]): Promise<string> {
  let output = "";
  await until(async () => {
    output = await textOf(...command);
    return !/timed out waiting for .* voter change/.test(output);
  });
  return output;
}

test("a controller is added and the first one removed, and the cluster goes on", async () => {
  await using two = await pair();
  const { first, second, nodes } = two;
  nodes.push(await started(first), await started(second));
  await using cluster = clusterOf([first, second]);
  const admin = new Admin(cluster);
  await untilServed(async () => (await idsOf(admin)).observers.includes(2));
  const at = ["--bootstrap-controller", `127.0.0.1:${first.port}`];
  const add = ["quorum", "add-controller", "--command-config", second.file, ...at];
  const [observer] = (await admin.describeQuorum()).observers;
  const directoryId = observer?.directoryId ?? "";
  const where = `CONTROLLER://127.0.0.1:${second.port}`;
  const what = `controller 2 with directory id ${directoryId} and endpoints: ${where}\n`;
  assert.is(await textOf(...add, "--dry-run"), `DRY RUN of adding ${what}`);
  assert.equal((await idsOf(admin)).voters, [1]);
  // It may have to catch up first.
  let said = "";
  await untilServed(async () => !(said = await textOf(...add)).includes("lagging"));
  assert.is(said, `Added ${what}`);
  assert.equal(await idsOf(admin), { voters: [1, 2], observers: [] });
  assert.match(await changeVoters(...add), /The voter id for ReplicaKey\(id=2, .*\nexit 1\n$/);

  const own = (await admin.describeQuorum()).voters.find(({ id }) => id === 1)?.directoryId ?? "";
  const remove = ["quorum", "remove-controller", "-i", "1", ...at];
  assert.match(
    await changeVoters(...remove, "-d", directoryId),
    /Cannot remove voter ReplicaKey\(id=1, .*\nexit 1\n$/,
  );
  assert.is(
    await changeVoters(...remove, "-d", own),
    `Removed  KRaft controller 1 with directory id ${own}\n`,
  );
  await using rest = clusterOf([second]);
  await untilServed(async () => (await idsOf(new Admin(rest))).voters.join() === "2");
  await nodes.shift()?.stop();
  const { leaderId, voters } = await new Admin(rest).describeQuorum();
  assert.equal([leaderId, voters.map(({ id }) => id)], [2, [2]]);
  // The last one stays.
  const last = ["-i", "2", "-d", directoryId, "--bootstrap-controller"];
  assert.match(
    await textOf("quorum", "remove-controller", ...last, `127.0.0.1:${second.port}`),
    /Cannot remove voter ReplicaKey\(id=2, /,
  );
});

test("a controller that is to join by itself does", async () => {
  await using two = await pair();
  const { first, second, nodes } = two;
  nodes.push(await started(first));
  const joins = "controller.quorum.auto.join.enable=true";
  nodes.push(await started({ ...second, overrides: [...second.overrides, joins] }));
  await using cluster = clusterOf([first]);
  const admin = new Admin(cluster);
  await untilServed(async () => (await idsOf(admin)).voters.join() === "1,2");
});

test("a removed controller is unregistered, which needs metadata.version 4.4-IV2", async () => {
  await using two = await pair();
  const { first, second, nodes } = two;
  const overrides = [...second.overrides, "controller.quorum.auto.join.enable=true"];
  nodes.push(...await Promise.all([first, { ...second, overrides }].map(started)));
  await using cluster = clusterOf([first]);
  const admin = new Admin(cluster);
  await untilServed(async () => (await idsOf(admin)).voters.join() === "1,2");
  await untilServed(async () => (await admin.describeCluster()).nodes.length === 2);
  const at = ["--bootstrap-controller", `127.0.0.1:${first.port}`];
  const directoryId = (await admin.describeQuorum()).voters.find(({ id }) => id === 2)?.directoryId;
  const remove = ["quorum", "remove-controller", "-i", "2", "-d", `${directoryId}`, ...at];
  assert.match(await textOf(...remove, "--unregister", "--dry-run"), "DRY RUN of unregistering");
  const partly = await changeVoters(...remove, "--unregister");
  const expected = /^Removed .*\nCannot unregister controller 2: .*4\.4-IV2.*-controller 2\nexit 1/;
  assert.match(partly, expected, partly);
  await nodes.pop()?.stop();
  await textOf("features", "upgrade", "--release-version", "4.4", ...at);
  const unregister = ["cluster", "unregister-controller", "--id", "2", ...at];
  assert.is(await textOf(...unregister), "Controller 2 is no longer registered.\n");
  assert.equal((await admin.describeCluster()).nodes.map(({ id }) => id), [1]);
});

const DIRECTORIES = ["AAAAAAAAQACAAAAAAAAACA", "AAAAAAAAQACAAAAAAAAADA", "AAAAAAAAQACAAAAAAAAAEA"];

interface Three extends AsyncDisposable {
  readonly folder: string;
  readonly servers: string;
  readonly prepared: readonly [Prepared, Prepared, Prepared];
  /** Those that it ends. */
  readonly nodes: NodeProcess[];
}

/** Three first voters, which have elected one. */
async function three(): Promise<Three> {
  const folder = await temporaryFolder("voters");
  const ports = [await freePort(), await freePort(), await freePort()];
  const servers = ports.map((port) => `127.0.0.1:${port}`).join(",");
  const first = ports.map((port, i) => `${i + 1}@127.0.0.1:${port}:${DIRECTORIES[i]}`).join(",");
  const prepared = await Promise.all(ports.map((port, i) =>
    prepare(folder, { id: i + 1, port, servers, flag: ["-I", first] })));
  const nodes = await Promise.all(prepared.map(started));
  return {
    folder,
    servers,
    prepared: prepared as [Prepared, Prepared, Prepared],
    nodes,
    [Symbol.asyncDispose]: async () => {
      await Promise.all(nodes.map((node) => node.stop()));
      await removeFolder(folder);
    },
  };
}

test("three first voters elect one, and one says where it listens from now on", async () => {
  await using all = await three();
  const { prepared, nodes } = all;
  await using cluster = clusterOf(prepared);
  const admin = new Admin(cluster);
  await untilServed(async () => (await idsOf(admin)).voters.length === 3);
  const { voters } = await admin.describeQuorum();
  assert.equal(voters.map(({ directoryId }) => directoryId).sort(), DIRECTORIES);
  // The others are a majority meanwhile.
  const [one, moved] = prepared;
  await nodes[1]?.stop();
  const port = await freePort();
  const overrides = [...moved.overrides, `listeners=CONTROLLER://127.0.0.1:${port}`];
  nodes[1] = await started({ ...moved, port, overrides });
  const log = join(one.dataDir, "__cluster_metadata-0", "00000000000000000000.log");
  const told = new RegExp(`KRaftVoters .*"port":${port}[,}]`);
  await untilServed(async () =>
    told.test(await textOf("dump-log", "--cluster-metadata-decoder", "--files", log)));
});

test("a voter that comes with another directory only follows, and both sides say so", async () => {
  await using all = await three();
  const { folder, servers, prepared, nodes } = all;
  await using cluster = clusterOf(prepared);
  const admin = new Admin(cluster);
  await untilServed(async () => (await admin.describeQuorum()).leaderId > 0);
  const { leaderId } = await admin.describeQuorum();
  const at = leaderId % 3;
  const { id, port, dataDir } = prepared[at] as Prepared;
  await nodes[at]?.stop();
  await removeFolder(dataDir);
  nodes[at] = await started(await prepare(folder, { id, port, servers, flag: ["-N"] }));
  await untilServed(async () => (await idsOf(admin)).observers.includes(id));
  const { observers, voters } = await admin.describeQuorum();
  assert.ok(voters.some((one) => one.id === id && one.directoryId === DIRECTORIES[at]));
  const own = observers.find((one) => one.id === id)?.directoryId ?? "";
  const here = `Voter ${id} has directory id ${DIRECTORIES[at]}, ` +
    `but this controller has ${own}`;
  await untilServed(() => Promise.resolve(nodes[at]?.output().includes(here) === true));
  const there = `Node ${id} has a different directory id than the voter with its node id`;
  // Another one may lead by now.
  await untilServed(() => Promise.resolve(nodes.some((node) => node.output().includes(there))));
  assert.not.match(nodes[at]?.output() ?? "", "Another process has node id");
});

test.run();
