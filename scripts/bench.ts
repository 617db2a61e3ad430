// npm run bench: microbenchmarks of a node, alone or beside another broker. With --workloads: whole
// workloads beside the Kafka in KAFKA_HOME. With --clients: the cost of client libraries.
const flags = process.argv.slice(2);
const hasKafka = Boolean(process.env["KAFKA_HOME"]);
const isWorkloads = flags.includes("--workloads") || (flags.length === 0 && hasKafka);
const folder = flags.includes("--clients") ? "clients/" : isWorkloads ? "workloads/" : "";
void import("./launch/run.mjs").then(({ run }) => run(`scripts/bench/${folder}main.ts`));
