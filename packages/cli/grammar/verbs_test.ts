// Each verb and name gives its command the same flags as Kafka's form.

import { execFileSync } from "node:child_process";
import { shellName } from "@odradek/base/texts/shell_word";
import { Command } from "commander";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { run } from "../program.ts";
import { COMMANDS } from "../registry.ts";
import { parseCommandLine } from "../testing/command_line.ts";
import { leaves } from "../testing/leaves.ts";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { VerbCommand } from "./verbs.ts";

const test = suite("verbs");

const RESET = "--to-earliest --execute";
const GROUP_FORMS = ["groups", "share-groups", "streams-groups"].flatMap((noun) => {
  const topic = noun === "streams-groups" ? "--input-topic t" : "--topic t";
  return Object.entries({
    "list --state Stable": "--list --state Stable",
    "describe a b --members": "--describe --group a --group b --members",
    "describe --state a": "--describe --group a --state",
    "describe --state a b": "--describe --group a --group b --state",
    "delete --json a -- -b": "--delete --group a --group -b --json",
    "describe --all-groups": "--describe --all-groups",
    "delete a b a": "--delete --group a --group b",
    [`reset-offsets a ${topic} ${RESET}`]: `--reset-offsets --group a ${topic} ${RESET}`,
    [`delete-offsets a ${topic}`]: `--delete-offsets --group a ${topic}`,
  }).map(([verb, flags]) => [`${noun} ${verb}`, flags] as const);
});

/** A command line, and the arguments of its noun in Kafka's form. */
const FORMS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(GROUP_FORMS),
  "groups validate-regex a.*": "--validate-regex a.*",
  "topics list --exclude-internal": "--list --exclude-internal",
  "topics --bootstrap-server b:1 list --json": "--list --json --bootstrap-server b:1",
  "topics describe t": "--describe --topic t",
  "topics create t --config retention.ms=1h": "--create --topic t --config retention.ms=3600000",
  "topics create list": "--create --topic list",
  "topics create -- -t": "--create --topic -t",
  "topics alter --partitions 2 t": "--alter --topic t --partitions 2",
  "topics delete --topic t.*": "--delete --topic t.*",
  "topics sizes t --broker 1": "--sizes --topic t --broker 1",
  "acls add --allow-principal User:a --topic t": "--add --allow-principal User:a --topic t",
  "acls remove --topic t --force": "--remove --topic t --force",
  "acls list --principal User:a": "--list --principal User:a",
  "acls explain --principal User:a --cluster": "--explain --principal User:a --cluster",
  "configs describe --topic t --all": "--describe --topic t --all",
  "configs alter --topic t a=1": "--alter --topic t --add-config a=1",
  "delegation-tokens create --max-life-time-period 1s": "--create --max-life-time-period 1000",
  "delegation-tokens renew --hmac h": "--renew --hmac h",
  "delegation-tokens expire --hmac-file f": "--expire --hmac-file f",
  "delegation-tokens describe": "--describe",
  "client-metrics alter s --interval 1min": "--alter --name s --interval 60000",
  "client-metrics delete s": "--delete --name s",
  "client-metrics describe s": "--describe --name s",
  "client-metrics list": "--list",
  "client-metrics clients i": "--clients --instance i",
  "reassign-partitions generate --broker-list 1": "--generate --broker-list 1",
  "reassign-partitions execute - --throttle 1KiB":
    "--execute --reassignment-json-file - --throttle 1024",
  "reassign-partitions verify p": "--verify --reassignment-json-file p",
  "reassign-partitions cancel p": "--cancel --reassignment-json-file p",
  "reassign-partitions list": "--list",
  "log-dirs describe t": "--describe --topic-list t",
  "produce t --key k": "--topic t --key k",
  "consume --from-beginning t": "--topic t --from-beginning",
  "share-consume t": "--topic t",
  "get-offsets t": "--topic t",
  "streams-application-reset a": "--application-id a",
  "mirror promote old --topic t": "promote --link old --topic t",
  "mirror unfence t": "unfence --topic t",
  "backup delete 12": "delete --point 12",
  "tiered status t": "status --topic t",
  "cluster unregister 3": "unregister --id 3",
  "certificates client alice": "client --name alice",
  "transactions describe tx": "describe --transactional-id tx",
  "schemas show s": "show --subject s",
  "dead-letters list t": "list --topic t",
  "perf consume t": "consume --topic t",
};

/** The flags whose names are passed apart. With one plain name, both mean the same. */
const APART: Readonly<Record<string, string>> = {
  topics: "topic",
  "get-offsets": "topic",
  configs: "addConfig",
  "log-dirs": "topicList",
};

test("each verb equals its flag form", async () => {
  for (const [line, kafka] of Object.entries(FORMS)) {
    const [noun = "", ...rest] = line.split(" ");
    const { names, ...flags } = await parseCommandLine([noun, ...rest]);
    if (names !== undefined) flags[APART[noun] ?? "names"] = String(names);
    assert.equal(flags, { ...(await parseCommandLine([noun, ...kafka.split(" ")])) }, line);
  }
});

test("the table has every verb that stands for a flag", async () => {
  for (const { name, load } of COMMANDS) {
    const noun = new Command(name);
    (await load()).describe(noun, new MemoryTerminal());
    for (const [path, leaf] of leaves(noun, name)) {
      const hasRow = Object.keys(FORMS).some((line) => `${line} `.startsWith(`${path} `));
      assert.ok(hasRow || !(leaf instanceof VerbCommand), path);
    }
  }
});

const WRONG: Readonly<Record<string, string>> = {
  "topics lsit": "unknown verb 'lsit' (Did you mean list?)",
  "topics orders": "unknown verb 'orders': expected list, describe, create, alter, delete, sizes",
  "topics rm orders --json": "unknown verb 'rm': expected list,",
  "topics create": "missing <topics...>: use odradek topics create <topics...>; see odradek topics",
  "groups describe": "use odradek groups describe <groups...>, or --all-groups",
  "groups --describe billing": "a name follows a verb, as in odradek groups describe billing",
  "groups delete billing --dry-run": "--dry-run does not apply to delete, only to groups reset-",
  "groups delete billing --topic t": "--topic does not apply to delete",
  "groups delete billing --all-groups": "'billing' cannot be combined with --all-groups",
  "groups delete-offsets a b --topic t": "'b' does not fit odradek groups delete-offsets <group>",
  "topics delete a --topic b": "'a' cannot be combined with --topic",
  "topics delete a --describe": "--describe does not apply to delete",
  "topics delete ": "an empty string is not valid as <topics...>",
  "topics list orders": "'orders' does not fit odradek topics list [options]",
  "consume a b": "'b' does not fit odradek consume <topic>",
  "mirror pause": "missing <link>: use odradek mirror pause <link>",
  "cluster unregister x": "It must be an integer",
  "consume t --timeout-ms 5GiB": "It must be a number of milliseconds, or have a unit: ms, s,",
  "topics create t --config retention.ms=7x": 'Invalid retention.ms "7x": expected a number with',
};

test("wrong usage gets one line with the remedy, and runs nothing", async () => {
  for (const [line, message] of Object.entries(WRONG)) {
    const terminal = new MemoryTerminal();
    const args = [...line.split(" "), "--bootstrap-server", "127.0.0.1:1"];
    assert.equal([await run(args, terminal), terminal.output], [1, ""], line);
    assert.is(terminal.remarks.length, 1, line);
    assert.match(terminal.remarks[0] ?? "", message);
  }
});

test("a second value of a flag does not become another name", async () => {
  for (const line of [
    "groups reset-offsets g --topic a b --to-latest --execute",
    "groups reset-offsets a --topic a b --to-latest --execute",
    "topics create t --config a=1 b=2",
    "topics delete a --if-exists true",
  ]) {
    const outcome = await parseCommandLine(line.split(" ")).then(JSON.stringify, String);
    assert.match(outcome, "are separated by a flag", line);
  }
});

test("a noun alone shows its verbs", async () => {
  const terminal = new MemoryTerminal();
  assert.is(await run(["groups"], terminal), 1);
  assert.match(terminal.remarks.join("\n"), "reset-offsets <groups...>");
});

test("a printed name stays a name, even if it looks like a flag", async () => {
  for (const name of ["billing", "--all-groups", "-", "a b", "", "help"]) {
    const script = `printf '%s\\n' groups delete ${shellName("--group", name)}`;
    const words = execFileSync("sh", ["-c", script], { encoding: "utf8" }).split("\n");
    assert.equal(await parseCommandLine(words.slice(0, -1)), { delete: true, group: [name] });
  }
});

test.run();
