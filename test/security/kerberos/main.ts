// Runs clusters that accept only Kerberos against a real KDC, with Kafka's clients and brokers.

import { readFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { startCluster, type TestCluster } from "../../harness/cluster.ts";
import { unusable, wholeNumber } from "../../harness/command_line.ts";
import { textOf } from "../../harness/commands.ts";
import { loggedErrors } from "../../harness/health.ts";
import { kafkaTool } from "../../harness/java/kafka.ts";
import { startKdc, type TestKdc } from "./kdc.ts";
import { runCommand } from "../../harness/run_command.ts";
import { KAFKA, ODRADEK } from "../../harness/software.ts";
import { Verdicts } from "../../harness/verdicts.ts";
import { eventually, pause, until } from "../../harness/wait.ts";
import { compareNameRules } from "./name_rules.ts";

const SERVICE = "kafka/localhost";
const HOST = { host: "localhost" };
const { values, positionals } = parseArgs({
  options: {
    "ticket-seconds": { type: "string", default: "20" },
    seed: { type: "string", default: "1" },
  },
  allowPositionals: true,
});
const ticketSeconds = wholeNumber("--ticket-seconds", values["ticket-seconds"], 5);
const verdicts = new Verdicts();
const PARTS: Readonly<Record<string, (kdc: TestKdc) => Promise<void>>> = {
  rules: () => compareNameRules(verdicts, wholeNumber("--seed", values.seed, 0)),
  cluster: threeNodes,
  kafka: besideKafka,
};

for (const name of positionals.length > 0 ? positionals : Object.keys(PARTS)) {
  const part = PARTS[name];
  if (!part) throw unusable(`Invalid part "${name}": expected one of ${Object.keys(PARTS)}`);
  await using kdc = await startKdc();
  process.env["JAVA_TOOL_OPTIONS"] = `-Djava.security.krb5.conf=${kdc.configFile}`;
  await kdc.add("admin");
  await part(kdc);
}
process.exitCode = verdicts.end();

/** The clients of a cluster. Each throws if it fails. */
async function clientsOf(nodes: TestCluster, kdc: TestKdc) {
  const file = await kdc.clientFile("admin");
  const flags = ["--bootstrap-server", nodes.addresses, "--command-config", file];
  // librdkafka would otherwise run kinit.
  const sasl = "-X security.protocol=SASL_PLAINTEXT -X sasl.kerberos.min.time.before.relogin=0";
  return {
    async odradek(line: string): Promise<string> {
      const output = await textOf(...line.split(" "), ...flags);
      if (/^exit \d+$/m.test(output)) throw new Error(`odradek ${line}: ${output}`);
      return output;
    },
    java: (tool: string, line: string) =>
      runCommand(...kafkaTool(tool, [...line.split(" "), ...flags])),
    async kcat(line: string, input: string): Promise<void> {
      // kcat fails if its cached ticket is about to expire.
      await runCommand("kinit", ["-k", "-t", kdc.keytabOf("admin"), "admin"]);
      await runCommand("kcat", `-b ${nodes.addresses} ${sasl} -t t ${line}`.split(" "), { input });
    },
  };
}

/** Each write needs all replicas, and each connection authenticates again every 3 seconds. */
async function threeNodes(kdc: TestKdc): Promise<void> {
  await kdc.configure(ticketSeconds);
  await kdc.add(SERVICE, ticketSeconds);
  const config = [...kdc.nodeConfig(), "connections.max.reauth.ms=3000"];
  await using nodes = await startCluster({ nodes: [HOST, HOST, HOST], quorum: "dynamic", config });
  const { odradek, java, kcat } = await clientsOf(nodes, kdc);
  const replicas = "--replication-factor 3 --config min.insync.replicas=3";
  await odradek(`topics --create --topic t --partitions 3 ${replicas}`);
  const written: string[] = [];
  const write = async (): Promise<void> => {
    const count = written.push(`${written.length}`);
    await kcat(`-P -p ${count % 3} -X acks=all -X message.timeout.ms=60000`, `${count - 1}`);
  };
  await write();
  const before = kdc.ticketsOf(SERVICE);
  for (const endMs = Date.now() + 2500 * ticketSeconds; Date.now() < endMs; await pause(500)) {
    await write();
  }
  const renewed = kdc.ticketsOf(SERVICE) - before;
  const seen = `${written.length} writes by kcat, ${renewed} new tickets`;
  verdicts.add(`three nodes replicate for 2.5 lifetimes of ${ticketSeconds} s`, renewed >= 6, seen);
  const failures = nodes.ids.flatMap((id) => nodes.logOf(id).match(/.*Kerberos.*/g) ?? []);
  verdicts.none("no authentication fails", [...failures, ...loggedErrors(nodes)]);
  await kdc.rotate(SERVICE);
  await kdc.admin("ktremove", "-k", kdc.keytabOf(SERVICE), SERVICE, "old");
  await nodes.kill(1);
  await eventually(() =>
    odradek("topics --create --if-not-exists --topic u --replication-factor 2"),
  );
  await nodes.start(1);
  for (const _ of nodes.ids) await write();
  const limits = `--max-messages ${written.length} --timeout-ms 60000`;
  const read = await java("kafka-console-consumer", `--topic t --from-beginning ${limits}`);
  const missing = written.filter((value) => !read.split("\n").includes(value));
  verdicts.none("Java reads all records after a key rotation and a crash", missing);
}

/** Mirrors a Kafka cluster, and then migrates one of its two nodes. */
async function besideKafka(kdc: TestKdc): Promise<void> {
  await kdc.add(SERVICE);
  const specs = [HOST, { ...HOST, role: "broker" }] as const;
  await using nodes = await startCluster({
    nodes: specs,
    software: KAFKA,
    config: kdc.nodeConfig(),
  });
  const { odradek, kcat } = await clientsOf(nodes, kdc);
  await odradek("topics --create --topic t --replica-assignment 1:2,2:1");
  await kcat("-P -p 0", "first");
  await mirror([`bootstrap.servers=${nodes.addresses}`, ...kdc.clientConfig("admin")]);
  const files = nodes.ids.map((id) => nodes.fileOf(id)).join(" ");
  const controllers = `--bootstrap-controller ${nodes.controllerAddresses}`;
  const check = await odradek(`migrate check ${files} ${controllers} --json`).catch(String);
  const isAccepted =
    check.includes('"blockers"') && !/rejected-config|kerberos|GSSAPI/i.test(check);
  verdicts.add("migrate check accepts the configuration", isAccepted, isAccepted ? "yes" : check);
  await nodes.stop(2);
  await nodes.start(2, ODRADEK);
  await until("Odradek to lead a partition", async () => {
    await odradek("leader-election --election-type preferred --all-topic-partitions").catch(String);
    return /Leader: 2\b/.test(await odradek("topics --describe --topic t"));
  });
  for (const partition of [0, 1]) {
    await kcat(`-P -p ${partition} -X acks=all`, "second");
    const segment = `${nodes.folderOf(2 - partition)}/t-${partition}/${"0".repeat(20)}.log`;
    await until("the follower", async () => (await readFile(segment)).includes("second"));
  }
  verdicts.none("Kafka and Odradek replicate from each other", nodes.unexpectedExits);
}

async function mirror(source: readonly string[]): Promise<void> {
  const config = ["links=old", ...source.map((line) => `old.${line}`)];
  await using nodes = await startCluster({
    nodes: 1,
    config: [
      "cluster.id=BBBBBBBBQACAAAAAAAAAAQ",
      ...config.map((line) => `odradek.mirror.${line}`),
    ],
  });
  const odradek = (line: string) =>
    textOf(...line.split(" "), "--bootstrap-server", nodes.addresses);
  const created = await odradek("mirror create --link old --topics t --execute");
  await until(created, async () => (await odradek("get-offsets --topic t")).includes("t:0:1"));
  verdicts.none("a mirror link copies from Kafka with Kerberos", loggedErrors(nodes));
}
