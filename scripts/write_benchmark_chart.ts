// write_benchmark_chart: redraws the chart of BENCHMARKS.md from its workload table.
void import("./launch/run.mjs").then(({ run }) => run("scripts/docs/benchmark_chart.ts"));
