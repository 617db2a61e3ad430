// What every command and console route must report in each outage. outage_test.ts runs the rows.

import type { InputOf, RouteName } from "@odradek/console/web/lib/api";

export const OUTAGES = ["dead node", "frozen node", "lost quorum", "hidden topic"] as const;

/**
 * "fails": an exit status, an HTTP error or a blocked plan. "flags": that, or output that shows the
 * problem. "-": the outage does not affect what the row reports.
 */
export type Expected = "fails" | "flags" | "-";
/** In the order of `OUTAGES`. */
export type Row = readonly [Expected, Expected, Expected, Expected];

const FAILS: Row = ["fails", "fails", "fails", "fails"];
const FLAGS: Row = ["flags", "flags", "flags", "flags"];
const UNDOES: Row = ["-", "flags", "fails", "flags"];

/** Broker 3 fails. It has the only replica of "solo", and shares "pair" with broker 4. */
export const COMMAND_ROWS: Readonly<Record<string, Row>> = {
  "health --can-stop 4": FAILS,
  "doctor": ["fails", "fails", "fails", "flags"],
  "top --interval 0.1": FLAGS,
  "report --no-docker --out-dir FOLDER": FLAGS,
  "migrate check": FAILS,
  "migrate status": FAILS,
  "rolling-restart --nodes 4 --run false EXECUTE": FAILS,
  "maintenance on 4 EXECUTE": FAILS,
  "maintenance off 4": UNDOES,
  "maintenance status": FLAGS,
  "decommission 3 EXECUTE": FAILS,
  "decommission 3 --cancel": UNDOES,
  "balance --goals leaders EXECUTE": ["flags", "fails", "fails", "fails"],
  "balance --cancel": UNDOES,
  "topics --alter --topic pair --replication-factor FACTOR": ["-", "fails", "fails", "-"],
  "topics --describe --unavailable-partitions": FLAGS,
  "cluster unregister --id 4": FAILS,
  "replicas verify --max-wait-ms 1000": ["fails", "fails", "-", "flags"],
  "transactions find-hanging --broker-id 3": ["fails", "fails", "-", "flags"],
  "quorum describe --status": ["-", "-", "fails", "-"],
  "groups --reset-offsets --group g --topic solo --to-latest --dry-run": [
    "fails",
    "fails",
    "-",
    "fails",
  ],
  "export --only topics": ["-", "-", "-", "flags"],
  "apply -f MANIFEST --prune EXECUTE": ["-", "-", "fails", "fails"],
};

/** The commands without a row, by reason. A name without a verb stands for all its verbs. */
export const OTHER_COMMANDS: Readonly<Record<string, readonly string[]>> = {
  "works on local files": [
    ...["start", "storage", "certificates", "dump-log", "metadata-shell"],
    ...["coordinator-partition", "quorum recover", "profile", "completion"],
  ],
  "transfers records or schemas": [
    "produce",
    "consume",
    "share-consume",
    "perf",
    "schemas",
    "dead-letters",
  ],
  "prints responses without a verdict": [
    ...["log-dirs", "get-offsets", "api-versions", "cluster cluster-id", "cluster api-versions"],
    ...["cluster list-endpoints", "transactions list", "transactions describe"],
    "transactions describe-producers",
  ],
  "sends the change that the user names, and reports the response": [
    ...["configs", "acls", "delegation-tokens", "delete-records", "reassign-partitions"],
    ...["leader-election", "features", "cluster unregister-controller", "quorum add-controller"],
    ...["quorum remove-controller", "transactions abort", "transactions force-terminate"],
  ],
  "runs in the row of report": ["report show"],
  "plans offsets with the code of groups": [
    "share-groups",
    "streams-groups",
    "streams-application-reset",
  ],
};

export const ROUTE_ROWS: { readonly [Name in RouteName]?: readonly [InputOf<Name>, Row] } = {
  "overview.summary": [{}, FLAGS],
  "overview.findings": [{}, FLAGS],
  "overview.quorum": [{}, ["-", "-", "fails", "-"]],
  "topics.list": [{}, FLAGS],
  "topics.describe": [{ topic: "solo" }, FLAGS],
  "topics.partitions": [{ topic: "solo" }, FLAGS],
  "groups.list": [{}, FLAGS],
  "groups.describe": [{ groupId: "g" }, FLAGS],
  "groups.offsets": [{ groupId: "g" }, FLAGS],
  "groups.planReset": [
    { groupId: "g", topic: "solo", to: "latest" },
    ["fails", "fails", "-", "fails"],
  ],
  "deadLetters.plan": [{ topic: "solo" }, ["fails", "fails", "-", "fails"]],
  "changes.plan": [
    { alterConfig: { type: "topic", name: "solo", key: "retention.ms", value: "60000" } },
    ["flags", "flags", "-", "flags"],
  ],
  "clients.list": [{}, ["-", "flags", "flags", "-"]],
  "brokers.list": [{}, FLAGS],
  "brokers.replicas": [{ id: 3 }, FLAGS],
  "brokers.planBalance": [{}, ["flags", "fails", "fails", "fails"]],
  "brokers.planCancelMoves": [{}, UNDOES],
  "brokers.planMaintenance": [{ id: 4, isOn: true }, FAILS],
  "brokers.planDecommission": [{ id: 3 }, FAILS],
  "brokers.planCancelDecommission": [{ id: 3 }, UNDOES],
};

export const OTHER_ROUTES: Readonly<Record<string, readonly string[]>> = {
  "returns data without a verdict": [
    ...["overview.history", "overview.search", "configs.list", "records.browse", "records.tail"],
    ...["records.get", "records.export", "transactions.list", "schemas.list", "schemas.describe"],
    ...["acls.list", "users.list", "quotas.list"],
  ],
  "sends the change that the user names, and reports the response": [
    ...["topics.create", "topics.addPartitions", "topics.delete", "configs.alter", "quotas.set"],
    ...["records.produce", "groups.delete", "transactions.abort", "acls.create", "acls.delete"],
    ...["users.setPassword", "users.delete"],
  ],
  "manages the plans of other routes": ["tasks.list", "tasks.start", "tasks.dismiss"],
};
