// `npm run bench`: selects one of the bench tasks by its flag. Without arguments it compares whole
// workloads if the environment names a Kafka.
const flags = process.argv.slice(2);
const hasKafka = Boolean(process.env["KAFKA_HOME"] || process.env["KAFKA_VERSION"]);
const named = ["clients", "serdes", "workloads"].find((name) => flags.includes(`--${name}`));
const kind = flags.length === 0 && hasKafka ? "workloads" : named;
import("./launch/run.mjs").then(({ run }) => run(kind ? `bench-${kind}` : "bench"));
