// installed_start [--rounds N]: how long a node takes from its command to its first answer, started
// from the installed package and from this checkout.
void import("../launch/run.mjs").then(({ run }) => run("test/measure/installed_start.ts"));
