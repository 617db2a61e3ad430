// queue_kills [--of kafka] [--workers N] [--records N] [--kills N] [--reactors N] [--history DIR]
// [--kafka FILE]: workers of the client's queue on three nodes. Workers, leaders and coordinators
// are killed, and the history checker must find no anomaly.
void import("./launch/run.mjs").then(({ run }) => run("test/queues/main.ts"));
