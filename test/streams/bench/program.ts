// The @odradek/streams side of main.ts. It prints its record count at every 10,000.

import { connect, json, topic } from "@odradek/client";
import { aggregate, repartition, store, streams, topology, tumbling } from "@odradek/streams";

const [bootstrap = "", id = "", input = "", workload, storage, folder] = process.argv.slice(2);
const count = store("count", { value: json<number>() });
const bytes = aggregate("bytes", {
  window: tumbling({ sizeMs: 10_000, graceMs: 1000 }),
  value: json<number>(),
  initial: () => 0,
  add: (sum, length: number) => sum + length,
  onLate: () => process.exit(1),
});

let seen = 0;
function report(): void {
  if (++seen % 10_000 === 0) console.log(`${seen}`);
}

const built = topology(id);
const source = workload === "shuffle" ? repartition("shuffle") : topic(input);
if (workload === "shuffle") {
  built.on(topic(input), {}, ({ key, value }, { send }) => send(source, { key, value }));
}
if (workload === "count") {
  built.on(source, { count }, (_, { state }) => {
    state.count.set((state.count.get() ?? 0) + 1);
    report();
  });
} else {
  built.on(source, { bytes }, ({ value }, { state }) => {
    state.bytes.add(value?.length ?? 0);
    report();
  });
}
await streams(connect(bootstrap), built, {
  stateDirectory: storage === "disk" ? folder : undefined,
}).run();
