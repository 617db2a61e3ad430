// hostile [--only frames,halves,known,readers,churn,pipeline,handshakes] [--secure] [--quick]
// [--seed N] [--reactors N]: hostile clients beside a normal one; fails where the node does not
// keep to its bounds. With --secure they come to listeners with TLS and with SASL.
void import("./launch/run.mjs").then(({ run }) => run("test/measure/hostile/main.ts"));
