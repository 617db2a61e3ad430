// plot_dashboard [--prometheus URL] [--minutes N] [--end TIME]: redraws the picture of
// docs/dashboards.md from a Prometheus that scrapes a cluster under load.
void import("./launch/run.mjs").then(({ run }) => run("scripts/docs/dashboard_plot.ts"));
