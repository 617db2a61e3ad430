// Whose a directory is, by the files that Kafka and Odradek 0.1 have left in it.

import { Fault, isUuid, seededRandom } from "@odradek/base";
import { SimulatedLog } from "@odradek/log/testing/simulated_log";
import { type NodeConfig, readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { checkFormatted } from "./first_start.ts";
import { formatDirectories, type Formatted } from "./format.ts";
import { readIdentities } from "./identities.ts";
import { idInQuorum } from "./joined_cluster.ts";

const test = suite("identities");

const DIRECTORY_ID = "J8aAPcfLQt2bqs1JT_rMgQ";
const DATA = "/data";

function nodeOf(clusterId: string | undefined, more: readonly string[] = []): NodeConfig {
  const given = clusterId === undefined ? [] : [`cluster.id=${clusterId}`];
  const overrides = [`log.dirs=${DATA}`, ...given, ...more];
  return readNodeConfig({ environment: {}, overrides }).node;
}

/** The data directory holds these files. */
async function diskWith(texts: Readonly<Record<string, string>>): Promise<SimulatedLog> {
  const log = new SimulatedLog();
  await log.format();
  for (const [name, text] of Object.entries(texts)) {
    const path = `${DATA}/${name}`;
    await log.settle(log.files.makeDirectory(path.slice(0, path.lastIndexOf("/"))));
    await log.settle(log.files.writeWhole(path, new TextEncoder().encode(text)));
  }
  return log;
}

const metaOf = (clusterId: string, more = `directory.id=${DIRECTORY_ID}\n`): string =>
  `#\n#Sun Nov 22 16:13:55 UTC 2026\nnode.id=1\n${more}version=1\ncluster.id=${clusterId}\n`;

async function start(log: SimulatedLog, node: NodeConfig): Promise<Formatted> {
  const { files, clock } = log;
  const first = { records: [], voters: () => null };
  return await log.settle(
    formatDirectories(node, first, { files, clock, random: seededRandom(3) }),
  );
}

async function textOf(log: SimulatedLog, name: string): Promise<string> {
  return new TextDecoder().decode(await log.settle(log.files.readWhole(`${DATA}/${name}`)));
}

async function refusal(log: SimulatedLog, node: NodeConfig): Promise<string> {
  const error: unknown = await log.settle(readIdentities(node, log.files)).catch((one) => one);
  assert.instance(error, Fault);
  return (error as Fault).message;
}

const NAME = "orderly-kafka-cluster-001";
const OF_RELEASE = "DVkDpbak2WtFqxVEendFLQ";
const TEXT = "MkU3OEVBNTcwNTJENDM2Qk";

// What stands on disk, as it is written there, and with what it opens.
const SAME: readonly (readonly [what: string, stored: string, given: string | undefined])[] = [
  ["Odradek 0.1, under a name", OF_RELEASE, NAME],
  ["Kafka 4, under a name", NAME, NAME],
  ["Kafka 4, under 22 letters that are no uuid", TEXT, TEXT],
  ["Kafka 3, under 22 letters that are no uuid", "MkU3OEVBNTcwNTJENDM2Qg", TEXT],
  ["Kafka, under an id with ==", "ciWo7IWazngRchmPES6q5A\\=\\=", "ciWo7IWazngRchmPES6q5A=="],
  [
    "Kafka, under an id with == that the node has without",
    "ciWo7IWazngRchmPES6q5A\\=\\=",
    "ciWo7IWazngRchmPES6q5A",
  ],
  ["Kafka, where the node is told no id", "my cluster\\: a", undefined],
];

for (const [what, stored, given] of SAME) {
  test(`a directory of ${what} opens, and stays as it is`, async () => {
    const meta = metaOf(stored);
    const log = await diskWith({ "meta.properties": meta });
    const { clusterId, fresh } = await start(log, nodeOf(given));
    assert.is(clusterId, stored.replaceAll("\\", ""));
    assert.equal(fresh, []);
    assert.is(await textOf(log, "meta.properties"), meta);
  });
}

test("a directory is formatted with the id as it was given, written as Kafka does", async () => {
  for (const [given, written] of [
    [NAME, NAME],
    [TEXT, TEXT],
    ["a=b==", "a\\=b\\=\\="],
  ] as const) {
    const log = await diskWith({});
    assert.is((await start(log, nodeOf(given))).clusterId, given);
    assert.ok((await textOf(log, "meta.properties")).endsWith(`\ncluster.id=${written}\n`));
    assert.equal((await start(log, nodeOf(given))).fresh, []);
  }
});

test("a directory of another cluster is refused", async () => {
  const log = await diskWith({ "meta.properties": metaOf("a") });
  const expected =
    `Log directory "${DATA}" belongs to cluster a, this node to b: set cluster.id ` +
    "to a, or log.dirs to another directory";
  assert.is(await refusal(log, nodeOf("b")), expected);
});

test("a directory of Kafka before 3.7 gets an id, which it keeps", async () => {
  const log = await diskWith({ "meta.properties": metaOf("a", "") });
  const [first] = (await start(log, nodeOf("a"))).directories;
  assert.ok(isUuid(first?.directoryId ?? ""));
  assert.is((await start(log, nodeOf("a"))).directories[0]?.directoryId, first?.directoryId);
  assert.match(await textOf(log, "meta.properties"), `\ndirectory.id=${first?.directoryId}\n`);
});

const OF_ZOOKEEPER = "#\nversion=0\nbroker.id=1\ncluster.id=a\n";

test("a directory of a broker with ZooKeeper is told what it is", async () => {
  const log = await diskWith({ "meta.properties": OF_ZOOKEEPER, "t-0/0.log": "" });
  assert.match(
    await refusal(log, nodeOf(undefined)),
    `Log directory "${DATA}" belongs to a Kafka broker in ZooKeeper mode, `,
  );
});

test("a directory whose cluster has left ZooKeeper opens", async () => {
  const log = await diskWith({
    "meta.properties": OF_ZOOKEEPER,
    "__cluster_metadata-0/00000000000000000000.log": "",
  });
  assert.is((await start(log, nodeOf("a"))).clusterId, "a");
});

test("a directory counts as empty beside hidden files and lost+found", async () => {
  const log = await diskWith({ ".gitkeep": "", ".DS_Store": "x", "lost+found/x": "", ".a/b": "" });
  assert.equal((await start(log, nodeOf("a"))).fresh, [DATA]);
  const emptied = await diskWith({ "odradek-000012-000003.log": "{}" });
  assert.equal(
    (await start(emptied, nodeOf("a"))).fresh,
    [DATA],
    "only the node's own log is left",
  );
  const other = await diskWith({ ".gitkeep": "", "letters.txt": "" });
  assert.match(
    await refusal(other, nodeOf("a")),
    'it contains "letters.txt" but no meta.properties',
  );
});

test("a node with a properties file formats an empty directory only on request", () => {
  const file = [
    "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@localhost:9093",
    "listeners=PLAINTEXT://:9092,CONTROLLER://:9093\ncontroller.listener.names=CONTROLLER",
  ].join("\n");
  const table: [string | undefined, string[], formatsAll: boolean, formatsOne: boolean][] = [
    [undefined, [], true, true],
    [undefined, ["odradek.format.enable=false"], false, false],
    [file, [], false, false],
    [file, ["cluster.id=a"], true, false],
    [file, ["cluster.id=a", "odradek.format.enable=false"], false, false],
    [file, ["odradek.format.enable=true"], true, true],
  ];
  for (const [properties, more, formatsAll, formatsOne] of table) {
    const overrides = ["log.dirs=/data,/new", ...more];
    const { node } = readNodeConfig({ properties, environment: {}, overrides });
    const check =
      (...paths: string[]) =>
      () =>
        checkFormatted(node, new Map(paths.map((path) => [path, undefined])));
    if (formatsAll) check()();
    else assert.throws(check(), /^Log directory "\/data" is not formatted: mount its disk/);
    if (formatsOne) check("/data")();
    else assert.throws(check("/data"), /"\/new" is not .* storage format --ignore-formatted/);
    check("/data", "/new")();
  }
});

test("idInQuorum calls a cluster as the nodes do that Odradek 0.1 has formatted", async () => {
  const log = await diskWith({});
  const { files } = log;
  const quorum = ["controller.quorum.voters=1@a:1,2@b:2"];
  const asked: (readonly string[])[] = [];
  const answering = (told: string | null) => async (controllers: readonly string[]) => {
    asked.push(controllers);
    return told ?? Promise.reject(new Fault("network", "No node answers"));
  };
  const idOf = (own: string, told: string | null) =>
    log.settle(idInQuorum(nodeOf(own, quorum), own, { files, ask: answering(told) }));
  assert.is(await idOf(NAME, OF_RELEASE), OF_RELEASE);
  assert.is(await idOf(NAME, "another"), undefined);
  assert.is(await idOf(NAME, null), undefined);
  assert.equal(asked, [["b:2"], ["b:2"], ["b:2"]]);
  assert.is(await idOf(DIRECTORY_ID, "another"), undefined);
  assert.is(asked.length, 3, "a uuid has always been kept as it is");
});

test.run();
