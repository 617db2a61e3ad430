// Keys that Kafka does not have. They begin with "odradek.", so that no key of Kafka's can ever
// collide; the cluster's id is the one exception, since users know it by that name.

import { boolean, int, list, long, string, table } from "../definition.ts";
import { form } from "../validity.ts";

export const OWN = table({
  "cluster.id": string(null, { internal: true },
    "The id of the cluster for which empty directories are formatted: a UUID or any other text."),

  "odradek.format.enable": boolean(true, {},
    "Whether a start formats empty log directories. With false a node with an empty directory " +
      "does not start, since a disk that is not mounted looks empty; format new disks with " +
      "`odradek storage format`."),
  "odradek.format.quorum.enable": boolean(false, {},
    "Whether new controllers make a quorum by themselves, with " +
      "`controller.quorum.auto.join.enable`. The one at the first address in " +
      "`controller.quorum.bootstrap.servers` begins it when all others have said that they know " +
      "none: a controller that has lost its disk joins the quorum that is there."),
  "odradek.format.scram.file": string(null, {},
    "A file with the first users of a new cluster, one in each line, as " +
      "`odradek storage format --add-scram` takes them: " +
      "`SCRAM-SHA-512=[name=admin,password=secret]`. Controllers read it when they format their " +
      "empty directory at a start."),
  "odradek.format.release.version": string(null,
    { validity: form("a release of Kafka, as 4.3 or 4.3-IV0", /^\d+\.\d+(-IV\d+)?$/) },
    "The metadata.version of a new cluster, as `odradek storage format --release-version` takes " +
      "it. If it is not set, it is 4.3-IV0."),
  "odradek.ignore.dynamic.configs": list([], { entries: "not empty" },
    "Keys whose dynamic values this node ignores, so that it can start although one is unusable."),
  "odradek.reactors": int(null, { min: 1, max: 256, importance: "high" },
    "The number of reactors: threads that serve clients, each with partitions and connections " +
      "of its own. If it is not set, it is 1 with fewer than " +
      "four processors, else one less than there are processors. On macOS it is always 1. " +
      "docs/production.md says when to add one."),
  "odradek.metrics.listener": string(null,
    { validity: form("host:port, :port, or nothing", /^$|^(\[.+\]|[^:]*):\d{1,5}$/) },
    "The address, as host:port, of metrics and health. If it is not set, it is port 9404 if " +
      "that is free; an empty value switches them off."),
  "odradek.metrics.token.file": string(null, {},
    "A file whose first line is a token. Metrics are then shown only to those who send " +
      "`Authorization: Bearer <token>`; `/livez` and `/readyz` stay open to all."),
  "odradek.metrics.tls.file": string(null, {},
    "A PEM file with a private key and its certificates. Metrics and health are then served by " +
      "TLS. The file is read again every minute."),
  "odradek.state.listener": list([], { entries: "not empty" },
    "Addresses, as host:port, at which a node tells how far it is, as Strimzi's operator asks: " +
      "`/v1/broker-state`, `/v1/ready` and `/livez`. TLS and the certificates that callers need " +
      "are those of the controllers' listener; addresses of this machine alone, such as " +
      "127.0.0.1, have neither."),
  "odradek.dynamic.references.in.all.keys": boolean(false, {},
    "Whether a dynamic configuration may use references in keys that are not of type password. " +
      "Errors and logs quote such values, so principals with AlterConfigs on the cluster can " +
      "then read whatever the config providers can."),
  "odradek.allow.placeholder.credentials": boolean(false, {},
    "Whether a password or a JAAS option may look like a variable that was not substituted, such " +
      "as `$NAME`. Commands read this key from `--command-config` too."),
  "odradek.report.heap.enable": boolean(false, {},
    "Whether `odradek report --heap` may take heap snapshots, which contain the node's passwords " +
      "and private keys."),
  "odradek.ssl.strict.reload": boolean(true, {},
    "Whether a running node rejects a new certificate that is expired or not yet valid, new " +
      "TLS material with which it could not connect to nodes that still have the old one, and " +
      "dynamic TLS configs for a missing listener or that their node cannot validate."),
  "odradek.fsync": string("kafka",
    { validity: form("kafka, always or group:<ms>", /^(kafka|always|group:\d{1,9})$/) },
    "When records are forced to disk: as log.flush.* says, at every write, or at an interval " +
      "in ms."),
  "odradek.disk.reserve.bytes": long(null, { min: 0 },
    "The free space of a log directory's volume below which produced records are rejected, so " +
      "that metadata, offset commits and retention can still write. The default is 1 % of the " +
      "volume, between 64 MiB and 1 GiB, but at most an eighth of it. 0 disables the reserve."),
  "odradek.resolve.hanging.transactions": boolean(true, {},
    "Whether leaders end open transactions that their coordinators have completed or lost."),
  "odradek.scrub.interval.ms": long(604_800_000, { min: 1000, scope: "both" },
    "The interval, in ms, at which the scrubber verifies the CRCs and indexes of each closed " +
      "segment."),
  "odradek.scrub.bytes.per.second": long(16_777_216, { min: 0, scope: "both" },
    "The bytes per second that the scrubber may read on a broker; 0 turns it off."),
  "odradek.early.fencing": boolean(true, {},
    "Whether the controller fences a broker at once when nothing answers at its address any more."),
  "odradek.stall.timeout.ms": int(30_000, { min: 3000 },
    "Time, in ms, without any progress after which a log directory is taken offline, or the " +
      "node fails its liveness check."),
  "odradek.quorum.wait.for.voters": boolean(true, {},
    "Whether a controller whose metadata log was restored or lost waits for all other voters " +
      "before it votes."),
  "odradek.group.lag.metrics": boolean(true, {},
    "Whether metrics include the lag of each group."),
  "odradek.connection.queued.max.request.bytes": int(16_777_216, { min: 1 },
    "Bytes of unanswered requests at which a node stops reading from a connection."),
  "odradek.connection.queued.max.response.bytes": int(65_536, { min: 1024 },
    "Bytes of unread answers at which a node starts no more requests of that connection."),
  "odradek.connection.stalled.max.ms": long(600_000, { min: 1 },
    "Time, in ms, after which a connection is closed if its client reads none of its answers."),
  "odradek.log.format": string(null, { oneOf: ["json", "text"] },
    "The format of this program's own log. If it is not set, it is text on a terminal and " +
      "json elsewhere."),
  "odradek.log.levels.file": string(null, {},
    "A file of Log4j 2 that sets the levels of loggers: `rootLogger.level`, and " +
      "`logger.<id>.level` with `logger.<id>.name`. It is read again when it changes."),
});
