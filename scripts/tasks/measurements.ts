// The task `bench` and its cases. BENCHMARKS.md and the pages that it links to have the results.

import type { Task } from "./task.ts";

export const BENCH: Task = {
  name: "bench",
  purpose: "Runs a benchmark, or writes BENCHMARKS.md (`npm run bench -- --help` lists the cases)",
  module: "test/measure/main.ts",
  usage: "[CASE] [ARGUMENT …]",
  smoke: { coveredBy: "scripts/tasks/table_test.ts" },
};

export function caseName({ name }: Task): string {
  return name.slice(BENCH.name.length + 1);
}

export const BENCH_CASES: readonly Task[] = [
  {
    name: "bench publish",
    purpose: "Measures the tables of BENCHMARKS.md, and writes them with their captions",
    module: "test/measure/publish/main.ts",
    usage: "[--small [--no-build]] [TABLE …]",
    needs: ["Kafka", "Go", "MinIO", "Redis", "rclone", "strace", "Linux"],
    smoke: { runs: ["--small --no-build"], seconds: 480 },
  },
  {
    name: "bench requests",
    purpose: "Benchmarks produce, fetch and transactions",
    module: "test/measure/bench/main.ts",
    usage: "[OPTION …]",
    smoke: { runs: ["--quick --rounds 1 --reactors 1 --only ^(produce|fetch).1.KB$"], seconds: 15 },
  },
  {
    name: "bench workloads",
    purpose: "Compares whole workloads with Kafka",
    module: "test/measure/bench/workloads/main.ts",
    usage: "[OPTION …]",
    needs: ["Kafka", "Go", "Linux"],
    smoke: {
      runs: [
        "--secure --spread 2 --only stream|lag --scale 0.02 --warmup 0.1 --rounds 1 --duration 0.5",
      ],
      seconds: 15,
    },
  },
  {
    name: "bench flushing",
    purpose:
      "Compares the default settings with odradek.fsync=kafka, and with a Kafka that flushes",
    module: "test/measure/bench/workloads/flushing.ts",
    usage: "[OPTION …]",
    needs: ["Go", "Linux"],
    smoke: {
      runs: ["--only ^stream$ --scale 0.02 --warmup 0.1 --rounds 1 --duration 0.5"],
      seconds: 10,
    },
  },
  {
    name: "bench clients",
    purpose: "Compares Node.js client libraries",
    module: "test/measure/bench/clients/main.ts",
    usage: "[OPTION …]",
    smoke: {
      runs: ["--quick --rounds 1 --client odradek/client --only ^1,000.sends"],
      seconds: 15,
    },
  },
  {
    name: "bench queue",
    purpose: "Measures a job queue beside BullMQ on Redis",
    module: "test/measure/queue/throughput.ts",
    usage: "[--jobs N]",
    needs: ["Redis", "Linux"],
    smoke: { runs: ["--jobs 1000"], seconds: 20 },
  },
  {
    name: "bench delayed-jobs",
    purpose: "Measures the memory and punctuality of a queue with many delayed jobs",
    module: "test/measure/queue/delayed.ts",
    usage: "[--jobs N]",
    needs: ["Linux"],
    smoke: { runs: ["--jobs 2000"], seconds: 40 },
  },
  {
    name: "bench idle-cost",
    purpose: "Measures the memory of idle partitions, connections and groups",
    module: "test/measure/idle_cost.ts",
    usage:
      "[--only partitions,connections,groups] [--partitions N] [--connections N] [--groups N] " +
      "[--reactors N]",
    smoke: { runs: ["--only connections,groups --connections 20 --groups 20"], seconds: 15 },
  },
  {
    name: "bench oversized-input",
    purpose: "Checks that commands reject oversized input within 2 s and 200 MB",
    module: "test/measure/memory/oversized_input.ts",
    usage: "[--only TEXT]",
    needs: ["GNU time"],
    smoke: { runs: ["--only JSON"], seconds: 10 },
  },
  {
    name: "bench installed-start",
    purpose: "Compares the startup time and idle cost of the package, the clone and Kafka",
    module: "test/measure/installed_start.ts",
    usage: "[--rounds N] [--idle-s N] [--set KEY=VALUE …] [--no-build]",
    details:
      "It measures Kafka if KAFKA_VERSION or KAFKA_HOME is set. --set adds a column for the " +
      "package with these configs.",
    needs: ["Kafka", "Linux"],
    smoke: { runs: ["--no-build --rounds 1 --idle-s 1"], seconds: 15 },
  },
  {
    name: "bench restart-time",
    purpose: "Measures startup time with many partitions",
    module: "test/measure/restart_time.ts",
    usage: "[--partitions N] [--gigabytes N] [--kilobytes N] [--reactors N]",
    smoke: { runs: ["--partitions 20 --gigabytes 0.1 --kilobytes 10"], seconds: 5 },
  },
  {
    name: "bench many-partitions",
    purpose: "Measures the creation of thousands of partitions on six nodes",
    module: "test/measure/many_partitions.ts",
    usage:
      "[--topics N] [--partitions N] [--replicas N] [--every-ms N] [--records-s N] " +
      "[--quiet-s N] [--reactors N]",
    smoke: { runs: ["--topics 5 --partitions 4 --records-s 20 --quiet-s 1"], seconds: 25 },
  },
  {
    name: "bench scale",
    purpose: "Measures a large cluster of three controllers, fake brokers and one real broker",
    module: "test/measure/scale/main.ts",
    usage:
      "[--partitions N] [--brokers N] [--acls N] [--groups N] [--config KEY=VALUE ...] " +
      "[--folder DIR] [--with-kafka]",
    details:
      "By default: 200,000 partitions, 50 fake brokers, one ACL for every 2 partitions and one " +
      "group for every 20. It fails if a step causes an unintended election or fencing in " +
      "Odradek. --with-kafka repeats the steps on Kafka, whose CPU time includes compilation. " +
      "--folder keeps the data and logs in an empty directory. It needs an idle machine.",
    needs: ["Linux"],
    smoke: {
      runs: ["--partitions 200 --brokers 6 --config broker.session.timeout.ms=5000"],
      seconds: 20,
    },
  },
  {
    name: "bench kill-brokers",
    purpose: "Measures failover after a broker is killed or paused",
    module: "test/measure/failover/brokers.ts",
    usage: "[--rounds N] [--seed N]",
    smoke: { runs: ["--rounds 1"], seconds: 25 },
  },
  {
    name: "bench many-replicas",
    purpose: "Measures failover and a rolling restart under load, with 5,000 replicas per broker",
    module: "test/measure/failover/many_replicas.ts",
    usage: "[--partitions N] [--records-s N] [--folder DIR] [--of kafka]",
    details:
      "Three brokers and three controllers run with min.insync.replicas=2. An idempotent " +
      "producer writes 500 records of 1 kB per second with acks=all, to all partitions in turn. " +
      "It fails if a record is lost, duplicated or reordered, on an unintended election or " +
      "fencing, and if a step takes three minutes. Polling adds up to a tenth to each time. " +
      "--folder keeps the data and logs in a new directory. It needs an idle machine.",
    smoke: { runs: ["--partitions 12 --records-s 50"], seconds: 30 },
  },
  {
    name: "bench kill-controllers",
    purpose: "Measures failover after the active controller is killed or paused",
    module: "test/measure/failover/controllers.ts",
    usage: "[--rounds N] [--seed N]",
    smoke: { runs: ["--rounds 1"], seconds: 35 },
  },
  {
    name: "bench near-replica",
    purpose: "Measures how long consumers stall when the follower they read is killed",
    module: "test/measure/rolling/near.ts",
    usage: "[--clients ours,java,kcat] [--rounds N] [--before-s N] [--after-s N]",
    needs: ["Kafka", "kcat"],
    smoke: { runs: ["--clients ours --before-s 2 --after-s 2"], seconds: 15 },
  },
  {
    name: "bench catch-up",
    purpose: "Measures how fast a follower catches up",
    module: "test/measure/catch_up.ts",
    usage: "[--mb N] [--records-s N] [--quiet-s N] [--throttle-mb N] [--reactors N]",
    smoke: { runs: ["--mb 8 --records-s 50 --quiet-s 1"], seconds: 10 },
  },
  {
    name: "bench hostile",
    purpose: "Measures a normal client beside misbehaving ones",
    module: "test/measure/hostile/main.ts",
    usage:
      "[--only frames,halves,known,readers,churn,pipeline,handshakes] [--secure] [--quick] " +
      "[--seed N] [--reactors N]",
    smoke: { runs: ["--quick --only frames,readers"], seconds: 10 },
  },
  {
    name: "bench overload",
    purpose: "Measures throughput and memory at ten times the load that saturates a node",
    module: "test/measure/overload.ts",
    usage: "[--batch-bytes N,…] [--seconds N]",
    needs: ["Linux"],
    smoke: { runs: ["--batch-bytes 16000 --seconds 1"], seconds: 30, isLoadTest: true },
  },
  {
    name: "bench slow-syncs",
    purpose: "Measures an unrelated client while 16 fsyncs take 2 s each",
    module: "test/measure/slow_syncs.ts",
    usage: "[--seconds N]",
    needs: ["strace"],
    smoke: { runs: ["--seconds 1"], seconds: 10 },
  },
  {
    name: "bench quota-rates",
    purpose: "Compares the throughput that two brokers allow under the same quotas",
    module: "test/measure/quota_rates.ts",
    usage: "[--ours HOST:PORT] [--theirs HOST:PORT | --of ours|kafka] [--seconds N]",
    smoke: { runs: ["--of ours --seconds 2"], seconds: 15 },
    details: "Without addresses, it starts one node of Odradek and one of Kafka.",
    needs: ["Kafka"],
  },
  {
    name: "bench group-heartbeats",
    purpose: "Measures a node with many groups that only send heartbeats and commit",
    module: "test/measure/group_heartbeats.ts",
    usage: "[--groups N] [--members N] [--seconds N] [--reactors N,…] [--no-commits]",
    smoke: { runs: ["--groups 5 --members 2 --seconds 4"], seconds: 20 },
  },
  {
    name: "bench group-loading",
    purpose: "Measures how fast a coordinator loads its groups",
    module: "test/measure/group_loading.ts",
    usage: "[--commits N] [--kept N] [--rounds N]",
    smoke: { runs: ["--commits 5000 --kept 1000 --rounds 1"], seconds: 3 },
  },
  {
    name: "bench scrapes",
    purpose: "Measures the cost of one metrics scrape per second",
    module: "test/measure/scrapes.ts",
    usage: "[--partitions N] [--megabytes N] [--rounds N]",
    smoke: { runs: ["--partitions 200 --megabytes 2 --rounds 2"], seconds: 10 },
  },
  {
    name: "bench backup",
    purpose: "Measures backup and restore beside rclone: speed, memory, increments and latency",
    module: "test/backup/bench.ts",
    usage: "[--mb N] [--rounds N] [--phase-ms N]",
    details: "It needs an idle machine, and up to four times --mb (default: 10 GB) of disk.",
    needs: ["MinIO", "rclone", "Linux"],
    smoke: { runs: ["--mb 32 --rounds 1 --phase-ms 200"], seconds: 15 },
  },
  {
    name: "bench tiered",
    purpose: "Measures tiered storage: remote reads beside Kafka, latency, rebuilds and memory",
    module: "test/tiered/bench/main.ts",
    usage:
      "[--only PART,…] [--mb N] [--rebuild-mb N] [--cache-mb N] [--readers N] [--segments N] " +
      "[--rounds N] [--phase-ms N] [--warm-up-s N] [--set KEY=VALUE …]",
    details:
      "The parts kafka, delay, producers and rebuild need an idle machine; memory, segments and " +
      "idle do not. --mb is the backlog that is read. rebuild needs twice --rebuild-mb of disk.",
    needs: ["MinIO", "Kafka", "Linux"],
    smoke: {
      runs: [
        "--only delay,producers,rebuild,memory,segments,idle --mb 32 --rebuild-mb 8 " +
          "--cache-mb 16 --readers 20 --segments 500 --rounds 1 --phase-ms 200",
      ],
      seconds: 20,
    },
  },
];
