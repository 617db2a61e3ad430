// What every command and console route must report in each outage. outage_test.ts runs the rows.

import type { InputOf, RouteName } from "@odradek/console/web/lib/api";

export const OUTAGES = ["dead node", "frozen node", "lost quorum", "hidden topic"] as const;

/**
 * "fails": an exit status, an HTTP error or a blocked plan. "flags": that, or output that shows the
 * problem. "-": the outage does not affect what the row reports. A row that fails without a
 * quorum must name that cause.
 */
export type Expected = "fails" | "flags" | "-";
/** In the order of `OUTAGES`. */
export type Row = readonly [Expected, Expected, Expected, Expected];

const FAILS: Row = ["fails", "fails", "fails", "fails"];
const FLAGS: Row = ["flags", "flags", "flags", "flags"];
const UNDOES: Row = ["-", "flags", "fails", "flags"];
const NEEDS_QUORUM: Row = ["-", "-", "fails", "-"];
const READS_SOLO: Row = ["fails", "fails", "-", "fails"];

/** Broker 3 fails. It has the only replica of "solo", and shares "pair" with broker 4. */
export const COMMAND_ROWS: Readonly<Record<string, Row>> = {
  "health --can-stop 4": FAILS,
  "health --cluster": FAILS,
  "doctor": ["fails", "fails", "fails", "flags"],
  "top --interval 0.1": FLAGS,
  "report --no-docker --out-dir FOLDER": FLAGS,
  "migrate check": FAILS,
  "migrate status": FAILS,
  "rolling-restart --nodes 4 --run false EXECUTE": FAILS,
  "maintenance on 4 EXECUTE": FAILS,
  "maintenance off 4": UNDOES,
  "maintenance status": FLAGS,
  "tiered status": ["fails", "fails", "fails", "-"],
  "tiered verify": ["fails", "fails", "fails", "-"],
  "decommission 3 EXECUTE": FAILS,
  "decommission 3 --cancel": UNDOES,
  "balance --goals leaders EXECUTE": ["flags", "fails", "fails", "fails"],
  "balance --cancel": UNDOES,
  "topics --alter --topic pair --replication-factor FACTOR": ["-", "fails", "fails", "-"],
  "topics --describe --unavailable-partitions": FLAGS,
  "topics sizes": ["flags", "fails", "-", "flags"],
  "cluster unregister --id 4": FAILS,
  "replicas verify --max-wait-ms 1000": ["fails", "fails", "-", "flags"],
  "transactions find-hanging --broker-id 3": ["fails", "fails", "-", "flags"],
  "quorum describe --status": NEEDS_QUORUM,
  "groups --describe --group g --json": ["flags", "flags", "-", "-"],
  "groups --reset-offsets --group g --topic solo --to-latest --dry-run": READS_SOLO,
  "share-groups --reset-offsets --group queue --topic solo --to-latest --dry-run": READS_SOLO,
  "streams-groups --reset-offsets --group app --input-topic pair --to-latest --dry-run": [
    "-",
    "fails",
    "-",
    "-",
  ],
  "streams-application-reset --application-id g --input-topics solo --dry-run": READS_SOLO,
  "streams-application-reset --application-id app --dry-run": ["-", "-", "-", "flags"],
  "dead-letters resend --topic solo": READS_SOLO,
  "reassign-partitions --generate --broker-list 2,3,4": ["fails", "flags", "fails", "flags"],
  "reassign-partitions --execute PLAN": FAILS,
  "reassign-partitions --verify PLAN --preserve-throttles": UNDOES,
  "reassign-partitions --cancel PLAN --preserve-throttles": ["-", "flags", "fails", "-"],
  "leader-election --election-type unclean --all-topic-partitions": [
    "fails",
    "flags",
    "fails",
    "-",
  ],
  "configs --alter --topic solo --add-config RETENTION": ["flags", "flags", "fails", "fails"],
  "acls --add --allow-principal NEW_USER --operation Read --topic spare": NEEDS_QUORUM,
  "features upgrade --feature group.version=1 --dry-run": NEEDS_QUORUM,
  "quorum remove-controller -i 9 -d AAAAAAAAQACAAAAAAAAACQ": NEEDS_QUORUM,
  "apply -f DRIFT --check": NEEDS_QUORUM,
  "export --only topics": ["-", "-", "-", "flags"],
  "apply -f MANIFEST --prune EXECUTE": ["-", "-", "fails", "fails"],
};

/** The commands without a row, by reason. A name without a verb stands for all its verbs. */
export const OTHER_COMMANDS: Readonly<Record<string, readonly string[]>> = {
  "works on local files": [
    ...["start", "storage", "certificates", "dump-log", "metadata-shell"],
    ...["coordinator-partition", "quorum recover", "tiered repair", "profile", "completion"],
    ...["features version-mapping", "features feature-dependencies"],
  ],
  "runs its own broker": ["throwaway"],
  "reports what the backup coordinator returns": ["backup"],
  "reports a partition as unknown unless its leader responds": ["mirror", "queues"],
  "transfers records or schemas": [
    "produce",
    "consume",
    "share-consume",
    "perf",
    "schemas",
    "dead-letters list",
    "dead-letters show",
    "restore",
  ],
  "prints responses without a verdict": [
    ...["log-dirs", "get-offsets", "api-versions", "cluster cluster-id", "cluster api-versions"],
    ...["cluster list-endpoints", "transactions list", "transactions describe"],
    ...["transactions describe-producers", "features describe", "client-metrics"],
  ],
  "sends the change that the user names, and reports the response": [
    ...["delegation-tokens", "delete-records", "cluster unregister-controller"],
    ...["quorum add-controller", "transactions abort", "transactions force-terminate"],
  ],
  "runs in the row of report": ["report show"],
  "sends the request of features upgrade": ["features downgrade", "features disable"],
};

/** These rows name something absent, in use or different, so they fail without an outage. */
export const NEVER_PASS = /^(cluster unregister|quorum remove|apply -f DRIFT|users\.delete)/;

const ACL = {
  principal: "User:carol",
  host: "*",
  permission: "allow",
  operation: "read",
  resourceType: "topic",
  patternType: "literal",
  resourceName: "spare",
} as const;
const mechanisms = ["SCRAM-SHA-256"] as const;

export const ROUTE_ROWS: { readonly [Name in RouteName]?: readonly [InputOf<Name>, Row] } = {
  "overview.summary": [{}, FLAGS],
  "overview.findings": [{}, FLAGS],
  "overview.quorum": [{}, NEEDS_QUORUM],
  "topics.list": [{}, FLAGS],
  "topics.describe": [{ topic: "solo" }, FLAGS],
  "topics.partitions": [{ topic: "solo" }, FLAGS],
  "groups.list": [{}, FLAGS],
  "groups.describe": [{ groupId: "g" }, FLAGS],
  "groups.offsets": [{ groupId: "g" }, FLAGS],
  "groups.planReset": [{ groupId: "g", topic: "solo", to: "latest" }, READS_SOLO],
  "records.planDeletion": [{ topic: "solo", before: "end" }, READS_SOLO],
  "deadLetters.plan": [{ topic: "solo" }, READS_SOLO],
  "changes.plan": [
    { alterConfig: { type: "topic", name: "solo", key: "retention.ms", value: "60000" } },
    ["flags", "flags", "-", "flags"],
  ],
  "configs.alter": [
    { type: "topic", name: "solo", key: "segment.ms", value: "86400000" },
    ["-", "-", "fails", "fails"],
  ],
  "acls.create": [ACL, NEEDS_QUORUM],
  "acls.delete": [ACL, NEEDS_QUORUM],
  "users.setPassword": [{ user: "carol", mechanisms, password: "carol-secret" }, NEEDS_QUORUM],
  "users.delete": [{ user: "absent", mechanisms }, NEEDS_QUORUM],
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
    ...[
      "acls.list",
      "acls.explain",
      "users.list",
      "quotas.list",
      "clients.instances",
      "clients.metrics",
      "topics.retention",
      "schemas.ofTopic",
      "brokers.operations",
    ],
  ],
  "sends the change that the user names, and reports the response": [
    ...["topics.create", "topics.addPartitions", "topics.planDeletion", "quotas.set"],
    ...["records.produce", "groups.planDeletion", "transactions.planAbort", "records.republish"],
    ...["acls.planPreset", "schemas.planVersion", "schemas.planCompatibility"],
  ],
  "reports what the backup coordinator returns": ["overview.backup"],
  "reports a partition as unknown unless its leader responds": ["overview.mirrors", "groups.queue"],
  "manages the plans of other routes": ["tasks.list", "tasks.start", "tasks.dismiss"],
};
