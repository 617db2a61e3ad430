// rsyslog consumes with imkafka, and produces with one omkafka action for each codec.

import { globSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Application, Pipeline } from "../application.ts";
import { copyGrants } from "../grants.ts";
import { unpackDebian } from "../install.ts";
import type { Trial } from "../trial.ts";

const PACKAGES = ["rsyslog", "rsyslog-kafka", "libestr0", "libfastjson4", "librdkafka1"];
const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"];

export const RSYSLOG: Application = {
  name: "rsyslog",
  product: "rsyslog",
  version: "from the OS; 8.2302 on Debian 12",
  tested: "`imkafka`, and `omkafka` with every codec",
  delivery: "at least once",
  grants: copyGrants("rsyslog"),
  async install() {
    const root = await unpackDebian(PACKAGES);
    return (trial) => start(trial, root);
  },
};

async function start(trial: Trial, root: string): Promise<Pipeline> {
  await trial.createTopics("in", "out");
  const settings = Object.entries(trial.librdkafkaSettings()).map((entry) => entry.join("="));
  const client = (setting: string): string =>
    `broker=${JSON.stringify(trial.bootstrap.split(","))} ` +
    `confParam=${JSON.stringify([...settings, setting])}`;
  const actions = CODECS.map(
    (codec, i) => `if cnum($rawmsg) % ${CODECS.length} == ${i} then
      action(type="omkafka" topic="rsyslog.out" template="padded" partitions.auto="on"
        action.resumeRetryCount="-1" action.resumeInterval="1"
        ${client(`compression.codec=${codec}`)})`,
  );
  // librdkafka sends a batch uncompressed unless compression makes it smaller, hence the padding.
  const config = `global(workDirectory="${trial.folder}" localHostname="localhost")
    module(load="imkafka")
    module(load="omkafka")
    template(name="padded" type="string" string="%rawmsg% ${"x".repeat(200)}")
    ruleset(name="copy") { ${actions.join("\n")} }
    input(type="imkafka" topic="rsyslog.in" consumergroup="rsyslog" ruleset="copy"
      ${client("auto.offset.reset=earliest")})
    action(type="omfile" file="/dev/stderr")\n`;
  const [modules = ""] = globSync(join(root, "usr/lib/*/rsyslog"));
  trial.spawn([
    ...["env", `LD_LIBRARY_PATH=${dirname(modules)}`, "RSYSLOG_DFLT_LOG_INTERNAL=1"],
    ...[join(root, "usr/sbin/rsyslogd"), "-n", "-iNONE", "-M", modules],
    ...["-f", trial.write("rsyslog.conf", config)],
  ]);
  return { verify: (count) => trial.untilCommitted(count) };
}
