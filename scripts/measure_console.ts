// measure_console [--only lists,size,tail,start,tabs] [--scale F]: measures the web console
// against its targets. It needs Chromium.
void import("./launch/run.mjs").then(({ run }) => run("test/measure/console/main.ts"));
