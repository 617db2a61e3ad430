// npm run bench: microbenchmarks of a node, alone or beside another broker. With --workloads: whole
// workloads beside the Kafka in KAFKA_HOME. With --clients: the cost of client libraries.
// With --serdes: the Avro serde beside avsc.
const flags = process.argv.slice(2);
const hasKafka = Boolean(process.env["KAFKA_HOME"] || process.env["KAFKA_VERSION"]);
const isWorkloads = flags.includes("--workloads") || (flags.length === 0 && hasKafka);
const named = ["clients", "serdes"].find((name) => flags.includes(`--${name}`));
const folder = named ? `${named}/` : isWorkloads ? "workloads/" : "";
void import("./launch/run.mjs").then(({ run }) => run(`test/measure/bench/${folder}main.ts`));
